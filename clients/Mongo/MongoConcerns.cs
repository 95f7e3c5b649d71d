using System.Globalization;
using MongoDB.Bson;

namespace Testbed.Clients.Mongo;

/// <summary>
/// The read and write concerns in a client's settings. Those that the settings leave open are the strongest in a
/// cluster that the harness starts. An attached server applies its own defaults, as it does for an application.
/// </summary>
internal sealed record MongoConcerns
{
    private const string WriteSetting = "write_concern";
    private const string ReadSetting = "read_concern";
    private const string JournalSetting = "journal";
    private const string TimeoutSetting = "write_timeout_ms";
    private const string PreferenceSetting = "read_preference";
    private const string Majority = "majority";

    private readonly int? _timeoutMillis;

    public MongoConcerns(IReadOnlyDictionary<string, string> settings, bool isAttached = false)
    {
        if (!isAttached)
        {
            // Without j: true, a number of nodes acknowledge from memory (MongoDB's manual, "Write Concern").
            Nodes = Majority;
            Journal = true;
        }

        if (settings.TryGetValue(WriteSetting, out var nodes))
        {
            Nodes = nodes == Majority ? Majority : (BsonValue)Number(WriteSetting, 1, "'majority' or a positive number of nodes");
        }

        if (settings.ContainsKey(TimeoutSetting))
        {
            _timeoutMillis = Number(TimeoutSetting, 0, "a number of milliseconds");
        }

        if (settings.TryGetValue(JournalSetting, out var journal))
        {
            Journal = bool.TryParse(journal, out var isOn) ? isOn : throw Invalid(JournalSetting, "'true' or 'false'");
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

    /// <summary>The read concern, or null if it is left open.</summary>
    public string? Read { get; private init; }

    /// <summary>The nodes that acknowledge a write: a number or a name. Null if the server decides.</summary>
    private BsonValue? Nodes { get; init; }

    /// <summary>True if a write asks to wait for the journal. Null if the server decides.</summary>
    private bool? Journal { get; init; }

    private bool IsMajority => Nodes is BsonString { Value: Majority };

    private bool SendsWriteConcern => Nodes is not null || Journal is not null || _timeoutMillis is not null;

    /// <summary>Returns the concerns that are in effect on an attached server.</summary>
    /// <param name="defaults">The response to <c>getDefaultRWConcern</c>, or null if there is none.</param>
    /// <param name="impliesMajority">See <see cref="MongoHello.ImpliesMajority"/>.</param>
    public MongoConcerns On(BsonDocument? defaults, bool impliesMajority)
    {
        var write = defaults?.GetValue("defaultWriteConcern", null)?.AsBsonDocument;
        var read = defaults?.GetValue("defaultReadConcern", null)?.AsBsonDocument;
        BsonValue implied = impliesMajority ? Majority : 1;
        return this with
        {
            Nodes = Nodes ?? write?.GetValue("w", null) ?? implied,

            // A request that has a write concern inherits only w.
            Journal = SendsWriteConcern ? Journal : write?.GetValue("j", null)?.ToBoolean(),
            Read = Read ?? read?.GetValue("level", null)?.AsString ?? "local",
        };
    }

    /// <summary>Names the values that the server chooses. Returns null if the settings leave none open.</summary>
    /// <param name="effective">The result of <see cref="On"/>.</param>
    /// <param name="isJournaled">True if a write with these is in the journal when it is acknowledged.</param>
    public string? DescribeOpen(MongoConcerns effective, bool isJournaled)
    {
        string?[] values =
        [
            Nodes is null ? $"{WriteSetting}={effective.Nodes}" : null,
            Journal is null ? $"{JournalSetting}={(isJournaled ? "true" : "false")}" : null,
            Read is null ? $"{ReadSetting}={effective.Read}" : null,
        ];
        return string.Join(", ", values.OfType<string>()) is [_, ..] text ? text : null;
    }

    /// <summary>Returns true if a write is in the journal when it is acknowledged.</summary>
    /// <param name="journalsMajority">True if a majority waits for the journal even without j: true. That is the
    /// default of a replica set, but a standalone server never does.</param>
    public bool IsJournaled(bool journalsMajority) => Journal == true || (journalsMajority && IsMajority);

    /// <summary>Returns the anomalies that these concerns permit.</summary>
    /// <param name="members">The size of the replica set, or null if it is unknown.</param>
    /// <param name="journalsMajority">See <see cref="IsJournaled"/>.</param>
    public IEnumerable<Caveat> Caveats(int? members, bool journalsMajority = true)
    {
        var reachesMajority = IsMajority || (Nodes is { IsNumeric: true } && Nodes.ToInt32() > members / 2);
        if (!reachesMajority)
        {
            yield return new(Weakness.LosesWrites, $"with {WriteSetting}={Nodes}, a failover can undo acknowledged writes");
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

        if (Read is not (null or "linearizable"))
        {
            yield return new(Weakness.UnsafeReads, $"with {ReadSetting}={Read}, reads can be stale");
        }
    }

    /// <summary>Returns the write concern, or null to get the server's. The command's maxTimeMS limits that.</summary>
    public BsonDocument? Write(int operationTimeoutMillis) => !SendsWriteConcern ? null : new()
    {
        { "w", Nodes, Nodes is not null },
        { "j", Journal == true, Journal is not null },
        { "wtimeout", _timeoutMillis ?? operationTimeoutMillis },
    };
}
