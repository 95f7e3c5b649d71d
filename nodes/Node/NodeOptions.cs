using System.Globalization;
using System.Net;
using Testbed.Log;
using Testbed.Node.Cores;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Node;

/// <summary>What the node program was asked to be; checked once, here.</summary>
internal sealed partial record NodeOptions
{
    private const int PrefillBytes = 1024 * 1024;
    private const int SpareSegments = 4;
    private const string ClusterVariable = "TESTBED_CLUSTER";

    /// <summary>The option that names the directory of the cluster's certificate.</summary>
    public const string CertificatesOption = "--certificates";

    private const int MaxNameChars = 100;
    private const int MaxSlowPercent = 1000;

    /// <summary>Reads a command line; throws <see cref="NodeOptionsException"/>.</summary>
    public NodeOptions(IReadOnlyList<string> args)
    {
        var given = Given = new Arguments(args, Help);
        Core = KnownCores.Find(given.OneOf("--strategy", null, [.. KnownCores.All.Select(core => core.Name)]))!;
        Nodes = given.Required("--nodes").Split(',', StringSplitOptions.TrimEntries);
        NodeOptionsException.ThrowIf(Nodes.Count > Limits.Nodes, $"--nodes: at most {Limits.Nodes} nodes");
        int[] ports =
            [.. Nodes.Select(at => PortOf(at) ?? throw new NodeOptionsException($"--nodes: '{at}' is not host:port"))];
        NodeOptionsException.ThrowIf(Nodes.Distinct().Count() != Nodes.Count, "--nodes: an address is given twice");
        Id = new NodeId((byte)given.Number<int>("--id", null, 0, Nodes.Count - 1));
        Founders = given.Number("--founders", Nodes.Count, 1, Nodes.Count);
        DataElements = Core.DataElementsOf(Nodes.Count, Founders, given.Number("--data-elements", 3, 1, Limits.Nodes));
        Durability = DurabilityWords.Parse(given.OneOf("--durability", "os", "memory", "os", "fsync"))!.Value;
        DataDirectory = IsVolatile ? given["--data"] ?? "" : given.Required("--data");
        Certificates = given[CertificatesOption];
        UsesGrpc = given.OneOf("--transport", "raw", "raw", "grpc") == "grpc";
        Cluster = ClusterOf(given["--cluster"]);
        Seed = given.Number<ulong>("--seed", 1, 0, ulong.MaxValue);
        Listen = new IPEndPoint(Address("--listen", given["--listen"] ?? "127.0.0.1"), ports[Id.Index]);
        Metrics = MetricsOf(given["--metrics"] ?? "off");
        LogBytes = given.Number("--log-bytes", 64L << 20, 1024, long.MaxValue / 16);
        TestSlow = given.Number("--test-slow", 0, 0, MaxSlowPercent);
        TestPlant = given.Has("--test-plant") ? given.OneOf("--test-plant", null, [.. Core.Plants]) : null;
        foreach (var other in KnownCores.All.Where(core => core != Core))
        {
            other.RefuseOwnOptions(given);
        }
    }

    /// <summary>Cores read their own options here.</summary>
    public Arguments Given { get; }

    public NodeId Id { get; }
    public CoreDescription Core { get; }

    /// <summary>host:port of every node, in node order.</summary>
    public IReadOnlyList<string> Nodes { get; }

    /// <summary>The first so many of <see cref="Nodes"/> found the cluster; the others are added to it.</summary>
    public int Founders { get; }

    /// <summary>Data elements k; 0 where nodes keep copies.</summary>
    public int DataElements { get; }

    public Durability Durability { get; }
    public bool IsVolatile => Durability == Durability.Memory;
    public bool IsSynced => Durability == Durability.Fsync;

    /// <summary>Empty where none was given at level <c>memory</c>.</summary>
    public string DataDirectory { get; init; }

    /// <summary>Null: no TLS.</summary>
    public string? Certificates { get; init; }

    /// <summary>Name of the cluster; null: it has none, or nobody told.</summary>
    public string? Cluster { get; init; }

    public bool UsesGrpc { get; init; }
    public ulong Seed { get; }
    public IPEndPoint Listen { get; init; }
    public IPEndPoint? Metrics { get; }

    /// <summary>The least growth of the log between checkpoints, and how much Raft keeps for a follower.</summary>
    public long LogBytes { get; }

    public int TestSlow { get; }
    public string? TestPlant { get; }
    public bool ExitWithParent => Given.Has("--exit-with-parent");
    public bool RefusesDamagedLog => Given.Has("--refuse-damaged-log");
    public bool Joins => Given.Has("--join");
    public bool AllowsFaults => Given.Has("--allow-faults");
    public bool TestLie => Given.Has("--test-lie");

    /// <summary>A damaged log of this node was put aside: what it once promised is not known any more.</summary>
    public bool Amnesia { get; init; }

    /// <summary>What an earlier process of this node noted for one that has lost its memory.</summary>
    public ReadOnlyMemory<byte> FormerNote { get; init; }

    /// <summary>
    /// Tells this process of the node from its others. From the system's generator without OpenSSL, which
    /// images of the node do not hold.
    /// </summary>
    public ulong Nonce { get; init; } = Fold(Guid.NewGuid().ToByteArray());

    /// <summary>
    /// How the log uses its disk at this level. Only where each group is synced does it pay to have the
    /// blocks of a file written before.
    /// </summary>
    public LogOptions Log => new()
    {
        WriteIsDurable = Durability == Durability.Os,
        PrefillBytes = IsSynced ? PrefillBytes : 0,
        SpareSegments = IsSynced ? SpareSegments : 0,
        TestAcceptTornTail = TestPlant == "TornTailAccepted",
        TestAcceptShortLog = TestPlant == "ShortLogAccepted",
    };

    private static ulong Fold(byte[] id) => BitConverter.ToUInt64(id) ^ BitConverter.ToUInt64(id, sizeof(ulong));

    private static string? ClusterOf(string? given)
    {
        var name = given ?? Environment.GetEnvironmentVariable(ClusterVariable);
        return string.IsNullOrEmpty(name) && given is null ? null
            : name is { Length: > 0 and <= MaxNameChars } && !name.Any(char.IsControl) ? name
            : throw new NodeOptionsException(
                $"{(given is null ? ClusterVariable : "--cluster")}: a name has 1 to {MaxNameChars} characters "
                + "on one line");
    }

    /// <summary>The port of host:port; null for any other text.</summary>
    public static int? PortOf(string address)
    {
        var colon = address.LastIndexOf(':');
        return colon > 0 && int.TryParse(address[(colon + 1)..], NumberStyles.None,
            CultureInfo.InvariantCulture, out var port) && port is > 0 and <= 65535
            && Uri.CheckHostName(address[..colon].Trim('[', ']')) != UriHostNameType.Unknown
            ? port
            : null;
    }

    private static IPAddress Address(string option, string host) => host switch
    {
        "localhost" => IPAddress.Loopback,
        "*" => IPAddress.Any,
        _ => IPAddress.TryParse(host, out var address)
            ? address
            : throw new NodeOptionsException($"{option} {host}: must be an IP address"),
    };

    private static IPEndPoint? MetricsOf(string text)
    {
        if (text == "off")
        {
            return null;
        }

        var colon = text.LastIndexOf(':');
        return colon > 0 && ushort.TryParse(text[(colon + 1)..], NumberStyles.None,
            CultureInfo.InvariantCulture, out var port)
            ? new IPEndPoint(Address("--metrics", text[..colon].Trim('[', ']')), port)
            : throw new NodeOptionsException($"--metrics {text}: must be HOST:PORT or off");
    }
}
