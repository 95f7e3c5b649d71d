using Testbed.Client;

namespace Testbed.Harness.Stores;

/// <summary>
/// A built-in store. Its nodes run <c>testbed-node</c>, and <see cref="KvClients"/> creates its clients.
/// </summary>
internal abstract class OwnNodeSystem : SystemDescription
{
    /// <summary>The option that selects the transport for client and peer streams.</summary>
    public static SystemOption Transport { get; } = new()
    {
        Name = "--transport",
        Key = "transport",
        Help = "The transport for the built-in stores: 'raw' sends frames over a TCP "
            + "connection; 'grpc' sends the same frames over gRPC streams.",
        Words = ["raw", "grpc"],
        Refusal = "--transport applies only to the built-in stores, raft and ecc",
        OnAttach = AttachRule.MustAgree,
    };

    public override NodeLauncher Launcher => field ??= new OwnNodeLauncher(this);

    public override SystemClient Client =>
        new((options, settings, _) => KvClients.Connect(options with { UsesGrpc = settings[Transport] == "grpc" }));

    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null) =>
        new GrpcNodeProbe(certificates);
}
