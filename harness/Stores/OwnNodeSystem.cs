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

    private string? _programWithClient;

    public override string? ProgramWithClient => _programWithClient;

    public override NodeLauncher Launcher => field ??= new OwnNodeLauncher(this);

    public override SystemClient Client =>
        new((options, settings, _) => Connect(options with { UsesGrpc = settings[Transport] == "grpc" }));

    public override SystemDescription WithProgram(string? other)
    {
        if (other is null || !BuildClient.IsBeside(other))
        {
            return this;
        }

        var copy = (OwnNodeSystem)MemberwiseClone();
        copy._programWithClient = other;
        return copy;
    }

    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null) =>
        new GrpcNodeProbe(certificates);

    private IKvClient Connect(KvClientOptions options) =>
        _programWithClient is { } program ? BuildClient.Connect(program, options) : KvClients.Connect(options);
}
