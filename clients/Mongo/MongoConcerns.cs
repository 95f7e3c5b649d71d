using System.Globalization;
using MongoDB.Bson;

namespace Testbed.Clients.Mongo;

/// <summary>The read and write concerns in a client's settings.</summary>
internal sealed class MongoConcerns
{
    private const string WriteSetting = "write_concern";
    private const string ReadSetting = "read_concern";
    private const string JournalSetting = "journal";
    private const string TimeoutSetting = "write_timeout_ms";
    private const string PreferenceSetting = "read_preference";
    private const string Majority = "majority";

    private readonly BsonValue _nodes = Majority;
    private readonly bool _journal;
    private readonly int? _timeoutMillis;

    public MongoConcerns(IReadOnlyDictionary<string, string> settings)
    {
        if (settings.GetValueOrDefault(WriteSetting, Majority) != Majority)
        {
            _nodes = Number(WriteSetting, 1, "'majority' or a positive number of nodes");
        }

        if (settings.ContainsKey(TimeoutSetting))
        {
            _timeoutMillis = Number(TimeoutSetting, 0, "a number of milliseconds");
        }

        // Without j: true, a number of nodes acknowledge from memory (MongoDB's manual, "Write Concern").
        if (!bool.TryParse(settings.GetValueOrDefault(JournalSetting, "true"), out _journal))
        {
            throw Invalid(JournalSetting, "'true' or 'false'");
        }

        Read = settings.GetValueOrDefault(ReadSetting);
        if (Read is not (null or "local" or Majority or "linearizable"))
        {
            throw Invalid(ReadSetting, "'local', 'majority' or 'linearizable'");
        }

        Preference = settings.GetValueOrDefault(PreferenceSetting);
        if (Preference is not (null or "secondaryPreferred"))
        {
            throw Invalid(PreferenceSetting, "'secondaryPreferred'");
        }

        int Number(string name, int min, string form) =>
            int.TryParse(settings[name], CultureInfo.InvariantCulture, out var number) && number >= min
                ? number : throw Invalid(name, form);

        ExternalClientException Invalid(string name, string form) =>
            new($"the client setting '{name}' must be {form}; got '{settings[name]}'");
    }

    public static IReadOnlyList<string> Settings { get; } =
        [WriteSetting, ReadSetting, JournalSetting, TimeoutSetting, PreferenceSetting];

    /// <summary>The members that serve replica reads, or null if all take turns.</summary>
    public string? Preference { get; }

    /// <summary>The read concern, or null for the strongest that the server supports.</summary>
    public string? Read { get; }

    /// <summary>Returns true if a write is in the journal when it is acknowledged.</summary>
    /// <param name="journalsMajority">True if a majority waits for the journal even without j: true. That is the
    /// default of a replica set, but a standalone server never does.</param>
    public bool IsJournaled(bool journalsMajority) => _journal || (journalsMajority && !_nodes.IsInt32);

    /// <summary>Returns the anomalies that these concerns permit.</summary>
    /// <param name="members">The size of the replica set, or null if it is unknown.</param>
    /// <param name="journalsMajority">See <see cref="IsJournaled"/>.</param>
    public IEnumerable<Caveat> Caveats(int? members, bool journalsMajority = true)
    {
        if (_nodes.IsInt32 && (members is null || _nodes.AsInt32 <= members / 2))
        {
            yield return new(Weakness.LosesWrites, $"with {WriteSetting}={_nodes}, a failover can undo acknowledged writes");
        }

        if (!IsJournaled(journalsMajority))
        {
            yield return new(Weakness.LosesWrites, $"with {JournalSetting}=false, a crash can lose acknowledged writes")
            {
                SkipsDisk = true,
            };
        }

        if (Preference is not null)
        {
            yield return new(Weakness.UnsafeReads, $"with {PreferenceSetting}={Preference}, reads can be stale");
        }

        if (Read is "local" or Majority)
        {
            yield return new(Weakness.UnsafeReads, $"with {ReadSetting}={Read}, reads can be stale");
        }
    }

    /// <summary>Returns the write concern. Without a timeout, one that cannot be met would wait for ever.</summary>
    public BsonDocument Write(int operationTimeoutMillis) =>
        new() { { "w", _nodes }, { "j", _journal }, { "wtimeout", _timeoutMillis ?? operationTimeoutMillis } };
}
