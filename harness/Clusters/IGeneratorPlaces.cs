namespace Testbed.Harness.Clusters;

/// <summary>
/// Starts load generators. Each is a separate harness process, run as <c>harness generator --listen HOST:PORT</c>, that
/// exits when its control connection closes.
/// </summary>
internal interface IGeneratorPlaces : IAsyncDisposable
{
    const string KeyVariable = "TESTBED_GENERATOR_KEY";

    /// <summary>
    /// Starts the generator with the given zero-based index. It may not be listening yet on return. Throws
    /// <see cref="ClusterStartException"/> on failure.
    /// </summary>
    /// <param name="key">The shared secret that the generator requires before it accepts work.</param>
    Task<GeneratorPlace> StartAsync(int generator, string key, CancellationToken cancel);
}

/// <summary>Describes a started generator.</summary>
/// <param name="Address">The host:port at which the harness reaches the generator.</param>
internal sealed record GeneratorPlace(string Address)
{
    /// <summary>
    /// The node addresses that the generator should use, or null for <see cref="ICluster.Addresses"/>.
    /// </summary>
    public IReadOnlyList<string>? Nodes { get; init; }

    /// <summary>The generator's certificate directory, or null if it is the same as the harness's.</summary>
    public string? Certificates { get; init; }

    /// <summary>Returns why the generator exited, or null if it is running or the reason is unknown.</summary>
    public Func<string?> Ended { get; init; } = () => null;
}
