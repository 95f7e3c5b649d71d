namespace Testbed.Clients;

/// <summary>The configuration of a container in which a user's server runs. All of it may hold passwords.</summary>
internal interface IServerContainer
{
    string ShortName { get; }

    IReadOnlyList<string> Commands { get; }

    IReadOnlyList<string> Arguments { get; }

    IReadOnlyList<string> Variables { get; }

    bool IsSentinel { get; }

    /// <summary>Returns the value of a variable, or null if it is missing or empty.</summary>
    string? Variable(string name);

    /// <summary>Returns the text of a small file, or null if it cannot be read.</summary>
    Task<string?> ReadAsync(string path);
}
