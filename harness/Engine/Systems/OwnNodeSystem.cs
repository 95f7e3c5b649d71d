using System.Globalization;
using Testbed.Client;
using Testbed.Harness.Systems.External;
using Testbed.Operations;

namespace Testbed.Harness.Systems;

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

    public override string? Program => null;

    public override IReadOnlyDictionary<string, SettingSection> NamedSettings { get; } =
        new Dictionary<string, SettingSection>
        {
            ["log-bytes"] = new() { Arguments = ["--log-bytes", "{value}"], Values = ["4096", "65536", "1048576"] },
        };

    public override bool CanRejoin => true;

    public override bool HasInProcessFaults => true;

    public override bool HasStatusApi => true;

    public override bool ReadsSingleNodes => true;

    public override bool HasStorageMetrics => true;

    public override bool HasManagedTls => true;

    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null) =>
        new GrpcNodeProbe(certificates);

    public override IKvClient Connect(
        KvClientOptions options, SystemSettings settings,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? further = null) =>
        KvClients.Connect(options with { UsesGrpc = settings[Transport] == "grpc" });

    public override IEnumerable<string> Arguments(NodeStart node)
    {
        List<string> words =
        [
            "--id", Text(node.Node), "--strategy", Name, "--nodes", string.Join(',', node.Addresses),
            "--data-elements", Text(node.Layout.DataElements), "--durability", node.Durability.Word(),
            "--data", node.DataDirectory, "--seed", node.Seed.ToString(CultureInfo.InvariantCulture),
            "--metrics", node.Metrics,
        ];
        foreach (var option in Options)
        {
            // Omit defaults, because older node versions do not support every option.
            if (node.Layout.Settings[option] is { } value && value != option.Default)
            {
                words.AddRange([option.Name, value]);
            }
        }

        if (node.Founders > 0 && node.Founders < node.Addresses.Count)
        {
            words.AddRange(["--founders", Text(node.Founders)]);
        }

        if (node.Joins)
        {
            words.Add("--join");
        }

        if (node.EndsWithParent)
        {
            words.Add("--exit-with-parent");
        }

        if (node.Certificates is { } certificates)
        {
            words.AddRange(["--certificates", certificates]);
        }

        return [.. words, .. node.TestArguments];
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
