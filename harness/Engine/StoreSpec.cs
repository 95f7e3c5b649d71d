using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness;

/// <summary>A store to put under test. Each way to name one throws <see cref="UsageException"/>.</summary>
public sealed class StoreSpec
{
    internal StoreSpec(SystemDescription description) => Description = description;

    /// <summary>How results name it.</summary>
    public string Name => Description.Name;

    internal SystemDescription Description { get; }

    /// <summary>
    /// One that Testbed knows, such as <c>raft</c>, <c>ecc</c>, <c>etcd</c> or <c>redis</c>.
    /// </summary>
    public static StoreSpec Named(string name) => new(KnownSystems.Find(name.ToLowerInvariant())
        ?? throw new UsageException($"there is no store '{name}', only {string.Join(", ", Forms.StoreNames)}; "
            + $"for your own store, use {nameof(FromFile)}"));

    /// <summary>The one that a JSON file describes.</summary>
    public static StoreSpec FromFile(string path) => new(ExternalSystems.Load(path));

    /// <summary>The same with a class as its client, so that the file needs none.</summary>
    /// <param name="path">The description.</param>
    /// <param name="connect">Makes a client from the addresses of the nodes, each host:port.</param>
    public static StoreSpec FromFile(string path, Func<IReadOnlyList<string>, IStoreClient> connect) =>
        new(ExternalSystems.Load(path, options => connect(options.OwnNodes)));

    /// <summary>The same for a client that needs further ports of the nodes, such as those of Sentinels.</summary>
    /// <param name="path">The description.</param>
    /// <param name="connect">
    /// Makes a client from the addresses of the nodes, and from their addresses at each named port: under
    /// <c>sentinel</c> are those of <c>{sentinel_port}</c>. These lists are empty for an attached cluster.
    /// </param>
    public static StoreSpec FromFile(
        string path,
        Func<IReadOnlyList<string>, IReadOnlyDictionary<string, IReadOnlyList<string>>, IStoreClient> connect) =>
        new(ExternalSystems.Load(path, options => connect(options.OwnNodes, options.Ports)));

    /// <summary>
    /// One that promises linearizability and is reached by its client alone: no nodes are started, so no
    /// faults can be injected.
    /// </summary>
    public static StoreSpec FromClient(string name, Func<IStoreClient> connect) =>
        new(ExternalSystems.OfClient(name, _ => connect()));

    /// <summary>
    /// An embedded store that promises linearizability and durability. It runs in a process of its own, which faults
    /// kill, pause and power off. Calls begin one after another there, and are not cancelled.
    /// </summary>
    /// <typeparam name="TStore">Its public constructor takes the data directory, and opens the store.</typeparam>
    public static StoreSpec Embedded<TStore>()
        where TStore : class, IStoreClient => new(EmbeddedClass.Describe(typeof(TStore), DotnetInstallation.Command));
}
