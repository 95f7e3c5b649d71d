using System.Globalization;
using System.Net;

namespace Testbed.Links;

/// <summary>The command line is invalid. The message is a single line for the user.</summary>
internal sealed class LinkOptionsException(string message) : Exception(message);

/// <summary>The validated command-line options of the link proxy.</summary>
internal sealed record LinkOptions
{
    /// <summary>
    /// The maximum number of links per proxy. It is enough to connect 32 nodes to each other and to their clients twice
    /// on each of seven ports.
    /// </summary>
    public const int MaxLinks = 16384;

    public const string Help = """
        testbed-linkd: carries the TCP links of a cluster, so that they can be cut, reset and mended

          testbed-linkd --control 127.0.0.1:9000 --link 'n0>n1=127.0.0.1:9001=127.0.0.1:7001' ...

          --link FROM>TO=LISTEN=TARGET
                                FROM dials LISTEN and is carried on to TARGET, where TO listens; IP:PORT each;
                                give it once per link. Links may share LISTEN: then FROM is found by the process
                                that dials, whose environment says TESTBED_NODE=FROM; client>TO is for those that
                                say nothing, and others>TO for the rest
          --party NAME=IP       who dials a shared LISTEN is found by the address instead; once for each party
          --control IP:PORT     where commands are taken
          --certificates DIR    take them only over TLS, from who shows the directory's cert.pem
          --mirror-ports        refuse connections at LISTEN while TARGET refuses them (Linux; not for port 0)
          --exit-with-parent    end when standard input ends, and not at Ctrl-C
          --help                print this

        Commands are lines over TCP to the control address; each answer ends with a line "ok" or "error ...".

          rules [SOURCE>SINK:RULE[,RULE] ...]
                                replaces all rules at once, for living connections too; RULE is about the bytes
                                that SOURCE sends to SINK over the links of both directions:
                                stall: nothing passes, nothing is lost; reset: connections are reset;
                                delay=MS: they arrive later, jitter=MS: by more or less than that;
                                rate=BYTES: no more pass in a second; egress=BYTES, ingress=BYTES:
                                a rate that the pairs of one SOURCE, or of one SINK, share
          reset SOURCE>SINK ... resets the living connections that carry such bytes, once
          refresh               with --mirror-ports, probes every TARGET now
          delays                one line per pair that is slow now, with the time that bytes took
          counters              one line per link
          links                 one line per link: name, where it listens, where it leads

        """;

    public required IReadOnlyList<LinkSpec> Links { get; init; }

    /// <summary>The address of the control port.</summary>
    public required IPEndPoint Control { get; init; }

    /// <summary>Maps source addresses to party names. If empty, parties are identified by their processes.</summary>
    public required IReadOnlyDictionary<IPAddress, string> Parties { get; init; }

    /// <summary>The directory of the certificate that control clients must present. Null allows any client.</summary>
    public string? Certificates { get; init; }

    /// <summary>True if the proxy exits when its standard input is closed.</summary>
    public bool ExitWithParent { get; init; }

    /// <summary>True if a link refuses connections while its target does.</summary>
    public bool MirrorsPorts { get; init; }

    /// <summary>Reads a command line; throws <see cref="LinkOptionsException"/>.</summary>
    public static LinkOptions Parse(IReadOnlyList<string> args)
    {
        var links = new List<LinkSpec>();
        var parties = new Dictionary<IPAddress, string>();
        IPEndPoint? control = null;
        string? certificates = null;
        var exitWithParent = false;
        var mirrorsPorts = false;
        for (var i = 0; i < args.Count; i++)
        {
            switch (args[i])
            {
                case "--exit-with-parent":
                    exitWithParent = true;
                    break;
                case "--mirror-ports" when !OperatingSystem.IsLinux():
                    throw new LinkOptionsException("--mirror-ports works only on Linux; omit it");
                case "--mirror-ports":
                    mirrorsPorts = true;
                    break;
                case "--control" when control is not null:
                    throw new LinkOptionsException("--control is given twice");
                case "--control":
                    control = Address("--control", ValueOf(args, ref i));
                    break;
                case "--certificates":
                    certificates = ValueOf(args, ref i);
                    break;
                case "--link":
                    links.Add(Link(ValueOf(args, ref i)));
                    break;
                case "--party":
                    var (name, address) = Party(ValueOf(args, ref i));
                    parties[address] = name;
                    break;
                default:
                    throw new LinkOptionsException($"unknown option '{args[i]}': see --help");
            }
        }

        return new LinkOptions
        {
            Links = Checked(links),
            Control = control ?? throw new LinkOptionsException("--control is missing: see --help"),
            Parties = parties,
            Certificates = certificates,
            ExitWithParent = exitWithParent,
            MirrorsPorts = mirrorsPorts,
        };
    }

    private static List<LinkSpec> Checked(List<LinkSpec> links)
    {
        if (links.Count is 0 or > MaxLinks)
        {
            throw new LinkOptionsException(string.Create(
                CultureInfo.InvariantCulture, $"--link: between 1 and {MaxLinks} links are needed"));
        }

        var twice = links.GroupBy(l => (l.Name, l.Listen, l.Listen.Port == 0 ? l.Target : null))
            .FirstOrDefault(g => g.Count() > 1);
        return twice is null ? links
            : throw new LinkOptionsException($"--link: {twice.Key.Name} is given twice");
    }

    private static LinkSpec Link(string text)
    {
        var parts = text.Split('=');
        var ends = parts[0].Split('>');
        return parts.Length == 3 && ends.Length == 2 && ends.All(IsName) && ends[0] != ends[1]
            ? new LinkSpec(ends[0], ends[1], Address("--link", parts[1]), Address("--link", parts[2]))
            : throw new LinkOptionsException($"--link {text}: must be FROM>TO=LISTEN=TARGET");
    }

    private static (string Name, IPAddress Address) Party(string text) =>
        text.Split('=') is [var name, var at] && IsName(name) && IPAddress.TryParse(at, out var address)
            ? (name, address) : throw new LinkOptionsException($"--party {text}: must be NAME=IP");

    private static bool IsName(string text) => text.Length is > 0 and <= 32
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static IPEndPoint Address(string option, string text) =>
        IPEndPoint.TryParse(text, out var address) && text.EndsWith($":{address.Port}", StringComparison.Ordinal)
            ? address
            : throw new LinkOptionsException($"{option} {text}: must be IP:PORT");

    private static string ValueOf(IReadOnlyList<string> args, ref int i) =>
        ++i < args.Count ? args[i] : throw new LinkOptionsException($"{args[i - 1]} needs a value");
}
