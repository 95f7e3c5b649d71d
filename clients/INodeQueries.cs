namespace Testbed.Clients;

/// <summary>Sends the queries of a store description's probes to one node, through the store's driver.</summary>
internal interface INodeQueries : IDisposable
{
    /// <summary>Returns the response as text. Throws the driver's exceptions.</summary>
    Task<string> QueryAsync(string query, CancellationToken cancel);

    /// <inheritdoc cref="AskServer"/>
    Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel);

    /// <summary>Sends a frequent query, on a connection that stays open if possible. Calls must not overlap.</summary>
    Task<string> PollAsync(string query, CancellationToken cancel) => QueryAsync(query, cancel);

    /// <summary>Reads the node's role and configuration. Returns null if the client cannot tell.</summary>
    Task<NodeSurvey?> SurveyAsync(CancellationToken cancel) => Task.FromResult<NodeSurvey?>(null);

    /// <summary>Measures a request that costs the server nothing, on a connection that is already open.</summary>
    Task<TimeSpan> RoundTripAsync(CancellationToken cancel);

    /// <summary>Returns the further connections that the address would grant, or null if unknown.</summary>
    Task<SpareConnections?> FreeConnectionsAsync(CancellationToken cancel) => Task.FromResult<SpareConnections?>(null);

    /// <summary>Confirms a count by its trial logins. Other clients may have to wait meanwhile.</summary>
    Task<SpareConnections?> TryLimitAsync(SpareConnections reported, CancellationToken cancel) =>
        Task.FromResult<SpareConnections?>(reported);

    /// <summary>
    /// Reads how much more the server can store, and what operations use up. Calls must not overlap with each other or
    /// with polls.
    /// </summary>
    Task<StoreSpace> SpaceAsync(CancellationToken cancel);

    /// <summary>Returns the servers that divide the records among them. Empty if this server holds all.</summary>
    Task<IReadOnlyList<string>> ShardsAsync(CancellationToken cancel) => Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Asks the server for the store's nodes, as its own drivers do. Returns null if it names none.</summary>
    Task<Discovery?> DiscoverAsync(CancellationToken cancel) => Task.FromResult<Discovery?>(null);

    /// <summary>Classifies an exception from the driver.</summary>
    StoreFault FaultOf(Exception exception);
}
