using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Stores;

/// <summary>Describes how a store's nodes start. The defaults describe one program that needs no setup.</summary>
internal abstract class NodeLauncher
{
    /// <summary>The node program, resolved on the PATH. Null means <c>testbed-node</c>.</summary>
    public abstract string? Program { get; }

    /// <summary>A one-line description of a missing prerequisite, or null if nothing is missing.</summary>
    public virtual string? Missing => null;

    /// <summary>The user that nodes run as instead of root, or null if any user will do.</summary>
    public virtual string? User => null;

    /// <summary>
    /// How long to wait for a node to start. The timeout is generous to allow for slow machines. A node that exits is
    /// reported immediately.
    /// </summary>
    public virtual TimeSpan StartTimeout => TimeSpan.FromSeconds(30);

    public virtual bool RunsInContainers => true;

    /// <summary>The container image for nodes. If null, an image is built from the program.</summary>
    public virtual string? Image => null;

    /// <summary>True if Docker pulls the image when it does not have it.</summary>
    public virtual bool PullsImage => false;

    /// <summary>
    /// True if the store runs from its official image. It then needs no program on this machine, and has a generated
    /// password.
    /// </summary>
    public virtual bool IsOfficialImage => false;

    /// <summary>True if a node is a single program that needs no extra files, so it can run in a Pod.</summary>
    public virtual bool IsOneProgram => true;

    /// <summary>True if a node needs prepare steps, sidecars or a shell.</summary>
    public virtual bool HasHelperPrograms => false;

    /// <summary>The paths of helper programs to include in an image built from <see cref="Program"/>.</summary>
    public virtual IEnumerable<string> Tools => [];

    /// <summary>The names of the ports that each node needs in addition to the client port.</summary>
    public virtual IReadOnlyList<string> MorePorts => [];

    /// <summary>
    /// The names of the ports on which nodes connect to each other. The first is the one used by <c>{reach}</c>.
    /// </summary>
    public virtual IReadOnlyList<string> ReachedPorts => [];

    /// <summary>
    /// True if nodes connect to peers through the link proxy. Otherwise they connect directly unless redirected.
    /// </summary>
    public virtual bool PeersUseProxy => true;

    /// <summary>
    /// The store's tunable settings. Users set them with <c>--setting</c>, and <c>harness hunt</c> tries different
    /// values.
    /// </summary>
    public virtual IReadOnlyDictionary<string, SettingSection> NamedSettings =>
        new Dictionary<string, SettingSection>();

    /// <summary>True if one node must be started specially after all nodes were down.</summary>
    public virtual bool NeedsBootstrap => false;

    /// <summary>True if there are setup steps, and all of them wait until the nodes are ready.</summary>
    public virtual bool HasOnlyLateSetup => false;

    /// <summary>The names of the programs that run beside each node.</summary>
    public virtual IEnumerable<string> Sidecars => [];

    /// <summary>True if a node may start further processes.</summary>
    public virtual bool MayFork => false;

    /// <summary>Returns the version line that the node program prints, or null if it is not queried.</summary>
    public virtual Task<string?> VersionAsync(CancellationToken cancel) => Task.FromResult<string?>(null);

    public abstract IEnumerable<string> Arguments(NodeStart node);

    public virtual NodeRecipe RecipeOf(NodeStart node) => new();

    /// <summary>
    /// Returns a node's startup stage. Its first start waits until the nodes of lower stages are ready.
    /// </summary>
    public virtual int StageOf(int node, int nodes) => 0;

    /// <summary>
    /// Runs setup steps, such as forming the cluster, after all nodes have started. Returns an error message, or null
    /// on success.
    /// </summary>
    /// <param name="beforeReady">Selects the steps that run before the nodes are ready, or the other steps.</param>
    public virtual Task<string?> SetUpAsync(
        IReadOnlyList<NodePlace> places, bool beforeReady, CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>Reads a stopped node's log position, to choose the node that bootstraps the cluster.</summary>
    public virtual Task<(long Position, ProbeFailure? Failure)> PositionAsync(
        IReadOnlyList<NodePlace> places, int node, CancellationToken cancel) =>
        Task.FromResult<(long, ProbeFailure?)>((0, null));
}
