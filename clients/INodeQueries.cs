namespace Testbed.Clients;

/// <summary>Sends the queries of a store description's probes to one node, through the store's driver.</summary>
internal interface INodeQueries : IDisposable
{
    /// <summary>Returns the response as text. Throws the driver's exceptions.</summary>
    Task<string> QueryAsync(string query, CancellationToken cancel);

    /// <summary>Reads the node's role and configuration. Returns null if the client cannot tell.</summary>
    Task<NodeSurvey?> SurveyAsync(CancellationToken cancel) => Task.FromResult<NodeSurvey?>(null);

    /// <summary>Classifies an exception from the driver.</summary>
    StoreFault FaultOf(Exception exception);
}
