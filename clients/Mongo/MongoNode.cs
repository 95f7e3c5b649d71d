using MongoDB.Bson;
using MongoDB.Driver;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients.Mongo;

/// <summary>Sends probes to one MongoDB server.</summary>
internal sealed class MongoNode(string address, ExternalClientOptions options) : INodeQueries
{
    /// <summary>The name of the setting that keeps the harness from adding the members that a server names.</summary>
    public const string DirectSetting = "direct_connection";

    private readonly MongoConcerns _concerns = new(options.Settings, options.IsAttached);
    private readonly ProbePool<MongoConnection> _pool =
        new(address, new MongoLogin(address, options).OpenAsync, MongoFaults.Of, options.Time);

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        var hello = await HelloAsync(cancel);
        var set = hello is { IsPrimary: true, SetName: not null } ? await TryAsync("replSetGetConfig", cancel) : null;
        var config = set?["config"].AsBsonDocument;
        var members = config?["members"].AsBsonArray;
        var journalsMajority = config?.GetValue("writeConcernMajorityJournalDefault", true).ToBoolean() ?? true;
        if (!options.IsAttached || !hello.IsPrimary)
        {
            return hello.Survey(_concerns, members, journalsMajority);
        }

        // Nobody can change the defaults of a standalone server.
        var defaults = hello.IsStandalone ? [] : await TryAsync("getDefaultRWConcern", cancel);
        var effective = _concerns.On(defaults, hello.ImpliesMajority);
        var survey = hello.Survey(effective, members, journalsMajority) with { HasLevelPerRequest = true };
        if (_concerns.DescribeOpen(effective, survey.Level == Durability.Fsync) is not { } open)
        {
            return survey;
        }

        var doubt = defaults is null ? ", which this user may not read; the run assumes" : ":";
        return survey with { Defaults = $"requests get the server's defaults{doubt} {open}; --client-setting changes them" };
    }

    /// <summary>Runs a command in the admin database. The command and the response are JSON.</summary>
    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        var response = await RunAsync(BsonDocument.Parse(query), cancel);
        if (options.IsAttached && new MongoHello(response).IsUninitiated)
        {
            throw new StoreFaultException(
                new StoreFault("the replica set is not initiated") { Mistake = MongoHello.NotInitiated });
        }

        return response.ToJson();
    }

    public async Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel)
    {
        try
        {
            return (await RunAsync(BsonDocument.Parse(question), cancel)).ToJson();
        }
        catch (MongoCommandException e)
        {
            return MongoFaults.UnknownAfter(e);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            cancel.ThrowIfCancellationRequested();
            return Unknown.Of(FaultOf(e));
        }
    }

    public Task<TimeSpan> RoundTripAsync(CancellationToken cancel) =>
        RoundTrips.MeasureAsync(options.Time, () => HelloAsync(cancel));

    /// <summary>Counts each of our connections twice, because of its monitor. Needs the role clusterMonitor.</summary>
    public async Task<SpareConnections?> FreeConnectionsAsync(CancellationToken cancel)
    {
        var status = await RunAsync(new("serverStatus", 1), cancel);
        return new SpareConnections(status["connections"]["available"].ToInt64() / 2);
    }

    public async Task<StoreSpace> SpaceAsync(CancellationToken cancel)
    {
        // The client's database exists only after its first write.
        var own = options.Settings.GetValueOrDefault(RoutingClient.DatabaseSetting, MongoStoreClient.DefaultDatabase);
        foreach (var database in (string[])[own, MongoConnection.Admin])
        {
            try
            {
                if (MongoSpace.Of(await RunAsync(database, new("dbStats", 1), cancel)) is { } space)
                {
                    return space;
                }
            }
            catch (MongoCommandException)
            {
                // The user may not read this database.
            }
        }

        return MongoSpace.Unknown;
    }

    public async Task<Discovery?> DiscoverAsync(CancellationToken cancel)
    {
        var isDirect = bool.TryParse(options.Settings.GetValueOrDefault(DirectSetting), out var isOn) && isOn;
        return isDirect ? null : (await HelloAsync(cancel)).Discover();
    }

    public StoreFault FaultOf(Exception exception) => MongoFaults.Of(exception);

    public void Dispose() => _pool.Dispose();

    /// <summary>Runs a command that needs the role clusterMonitor. Returns null if the server refuses it.</summary>
    private async Task<BsonDocument?> TryAsync(string command, CancellationToken cancel)
    {
        try
        {
            return await RunAsync(new(command, 1), cancel);
        }
        catch (MongoCommandException)
        {
            return null;
        }
    }

    private Task<MongoHello> HelloAsync(CancellationToken cancel) =>
        _pool.UseAsync(connection => connection.HelloAsync().WaitAsync(cancel), cancel);

    private Task<BsonDocument> RunAsync(BsonDocument command, CancellationToken cancel) =>
        RunAsync(MongoConnection.Admin, command, cancel);

    private Task<BsonDocument> RunAsync(string database, BsonDocument command, CancellationToken cancel) =>
        _pool.UseAsync(connection => connection.RunAsync(database, command).WaitAsync(cancel), cancel);
}
