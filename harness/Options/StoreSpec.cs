using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness;

/// <summary>
/// Identifies the store to test. The factory methods throw <see cref="UsageException"/> on invalid input.
/// </summary>
public sealed class StoreSpec
{
    internal StoreSpec(SystemDescription description) => Description = description;

    /// <summary>The name of the store in results.</summary>
    public string Name => Description.Name;

    internal SystemDescription Description { get; }

    /// <summary>
    /// Returns a store that Testbed knows by name, such as <c>raft</c>, <c>ecc</c>, <c>etcd</c> or <c>redis</c>.
    /// </summary>
    public static StoreSpec Named(string name) => new(KnownSystems.Find(name.ToLowerInvariant())
        ?? throw new UsageException($"unknown store '{name}'; expected one of {string.Join(", ", Forms.StoreNames)}; "
            + $"for your own store, use {nameof(FromFile)}"));

    /// <summary>Loads a store from a JSON description.</summary>
    public static StoreSpec FromFile(string path) => new(ExternalSystems.Load(path));

    /// <summary>
    /// Loads a store from a JSON description and uses your class as its client, so the file need not define one.
    /// </summary>
    /// <param name="path">The path of the store description file.</param>
    /// <param name="connect">Creates a client from the nodes' host:port addresses.</param>
    public static StoreSpec FromFile(string path, Func<IReadOnlyList<string>, IStoreClient> connect) =>
        new(ExternalSystems.Load(path, options => connect(options.OwnNodes)));

    /// <summary>
    /// Loads a store from a JSON description, for a client class that needs additional node ports, such as those of
    /// Redis Sentinel.
    /// </summary>
    /// <param name="path">The path of the store description file.</param>
    /// <param name="connect">Creates a client from the nodes' main addresses and their addresses for each named port.
    /// For example, the key <c>sentinel</c> maps to the addresses for <c>{sentinel_port}</c>. These lists are empty for
    /// an attached cluster.</param>
    public static StoreSpec FromFile(
        string path,
        Func<IReadOnlyList<string>, IReadOnlyDictionary<string, IReadOnlyList<string>>, IStoreClient> connect) =>
        new(ExternalSystems.Load(path, options => connect(options.OwnNodes, options.Ports)));

    /// <summary>
    /// Defines a store that is accessed only through the given client and is checked for linearizability. No nodes are
    /// started, so no faults can be injected.
    /// </summary>
    public static StoreSpec FromClient(string name, Func<IStoreClient> connect) =>
        new(ExternalSystems.OfClient(name, _ => connect()));

    /// <summary>
    /// Defines an embedded store that is checked for linearizability and durability. It runs in a separate process, so
    /// kill, pause and power-off faults can be injected. Calls in that process start one at a time and are never
    /// cancelled.
    /// </summary>
    /// <typeparam name="TStore">A class whose public constructor takes the data directory and opens the
    /// store.</typeparam>
    public static StoreSpec Embedded<TStore>()
        where TStore : class, IStoreClient => new(EmbeddedClass.Describe(typeof(TStore), DotnetInstallation.Command));
}
