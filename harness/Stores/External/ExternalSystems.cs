using Testbed.Clients;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>Loads store descriptions. The built-in ones are the JSON files in this directory.</summary>
internal static class ExternalSystems
{
    public const string ImagePrefix = "image.";
    public const string LoginPrefix = "login.";

    private const string Prefix = "system.";
    private const string ExamplePrefix = "example.";

    private static readonly IReadOnlyDictionary<string, Lazy<ExternalSystem>> Known =
        NamesBehind(Prefix).ToDictionary(
            name => name, name => new Lazy<ExternalSystem>(() => new(SystemFile.Read(name, TextOf(name)!))));

    public static IReadOnlyList<string> Names { get; } = [.. Known.Keys];

    /// <summary>
    /// The names of the files embedded from <c>docs/examples</c>: sample stores, clients and store descriptions.
    /// </summary>
    public static IReadOnlyList<string> Examples { get; } = [.. NamesBehind(ExamplePrefix)];

    /// <summary>Returns the built-in store description with this name, or null if there is none.</summary>
    public static ExternalSystem? Find(string name) => Known.GetValueOrDefault(name)?.Value;

    /// <summary>Loads a store description file. Throws <see cref="UsageException"/> if it is invalid.</summary>
    /// <param name="connect">A client factory, or null to use the client specified in the file.</param>
    public static ExternalSystem Load(
        string path, Func<ExternalClientOptions, IStoreClient>? connect = null) =>
        new(SystemFile.Load(path, connect is null ? null : ClassClient.KindOf(connect)));

    /// <summary>Restores a store description from a saved copy of its JSON text.</summary>
    public static ExternalSystem Restore(string path, string text) =>
        new(SystemFile.Read(Path.GetFileName(path), text) with { Path = path });

    /// <summary>
    /// Creates a store description that has a client but no nodes. The client either embeds the store or manages its
    /// own connections.
    /// </summary>
    public static ExternalSystem OfClient(string name, Func<ExternalClientOptions, IStoreClient> connect) =>
        new(SystemFile.Read(name + ".json", """{ "promises": "linearizable" }""", ClassClient.KindOf(connect)));

    /// <summary>
    /// Returns the JSON text of a built-in store description, or null if there is none with this name.
    /// </summary>
    public static string? TextOf(string name) => Read(Prefix + name);

    /// <summary>Returns the keys that differ in a store's official image, or null if it has none.</summary>
    public static string? ImageTextOf(string name) => Read(ImagePrefix + name);

    /// <summary>
    /// Returns the keys for a store's official image or login, including those of the stores that it extends. Returns
    /// null if there are none.
    /// </summary>
    public static JsonPart? OverlayOf(string prefix, string name)
    {
        var inherited = Find(name)?.File.Like is { } parent ? OverlayOf(prefix, parent) : null;
        var own = Read(prefix + name) is { } text ? JsonPart.Parse(name, text) : null;
        return inherited is null ? own : own?.Over(inherited) ?? inherited;
    }

    /// <summary>Returns the contents of an example file, or null if there is none with this name.</summary>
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
