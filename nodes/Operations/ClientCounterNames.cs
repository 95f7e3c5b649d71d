namespace Testbed.Operations;

/// <summary>The names of the clients' counters that the engine or the reports interpret.</summary>
public static class ClientCounterNames
{
    /// <summary>The connections that a client has opened since it was created.</summary>
    public const string Connections = "connections_opened";

    /// <summary>The connections that were opened during the measurement.</summary>
    public const string NewConnections = "new_connections";

    /// <summary>The requests that were held back until they failed. Only a client that sheds load has it.</summary>
    public const string Refused = "refused_unsent";

    /// <summary>The requests that waited for a full pool. Only a client with a pool has it.</summary>
    public const string PoolWaits = "pool_waits";

    /// <summary>The bytes sent to a client program. Only a client that runs such a program has it.</summary>
    public const string ProgramBytes = "program_tx_bytes";

    /// <summary>The calls of a user's class. Only a client that runs such a class has it.</summary>
    public const string ClassCalls = "class_calls";
}
