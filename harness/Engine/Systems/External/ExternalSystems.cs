using Testbed.Clients;

namespace Testbed.Harness.Systems.External;

/// <summary>
/// Makes external stores. The built-in descriptions are the JSON files of this directory.
/// </summary>
internal static class ExternalSystems
{
    private const string Prefix = "system.";
    private const string ExamplePrefix = "example.";

    private static readonly IReadOnlyDictionary<string, Lazy<ExternalSystem>> Known =
        NamesBehind(Prefix).ToDictionary(
            name => name, name => new Lazy<ExternalSystem>(() => new(SystemFile.Read(name, TextOf(name)!))));

    public static IReadOnlyList<string> Names { get; } = [.. Known.Keys];

    /// <summary>Files of <c>docs/examples</c>: small stores and clients, with their descriptions.</summary>
    public static IReadOnlyList<string> Examples { get; } = [.. NamesBehind(ExamplePrefix)];

    /// <summary>The one of a name; null when there is none.</summary>
    public static ExternalSystem? Find(string name) => Known.GetValueOrDefault(name)?.Value;

    /// <summary>The one that a file describes; throws <see cref="UsageException"/> with one line.</summary>
    /// <param name="connect">Makes a client from the addresses of the nodes; null: the file names one.</param>
    public static ExternalSystem Load(
        string path, Func<ExternalClientOptions, IStoreClient>? connect = null) =>
        new(SystemFile.Load(path, connect is null ? null : ClassClient.KindOf(connect)));

    /// <summary>The one that a file described when it had this text.</summary>
    public static ExternalSystem Restore(string path, string text) =>
        new(SystemFile.Read(Path.GetFileName(path), text) with { Path = path });

    /// <summary>A store without nodes to start: its client is all there is, or reaches it by itself.</summary>
    public static ExternalSystem OfClient(string name, Func<ExternalClientOptions, IStoreClient> connect) =>
        new(SystemFile.Read(name + ".json", """{ "promises": "linearizable" }""", ClassClient.KindOf(connect)));

    /// <summary>The file of a name; null when there is none.</summary>
    public static string? TextOf(string name) => Read(Prefix + name);

    /// <summary>The text of an example; null when there is none.</summary>
    public static string? ExampleOf(string name) => Read(ExamplePrefix + name);

    private static IEnumerable<string> NamesBehind(string prefix) =>
        typeof(ExternalSystems).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(name => name[prefix.Length..]).Order(StringComparer.Ordinal);

    private static string? Read(string resource)
    {
        using var stream = typeof(ExternalSystems).Assembly.GetManifestResourceStream(resource);
        using var reader = stream is null ? null : new StreamReader(stream);
        return reader?.ReadToEnd();
    }
}
