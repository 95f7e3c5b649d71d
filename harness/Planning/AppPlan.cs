using System.Globalization;
using System.Net;
using System.Net.Security;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Load.App;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.Redaction;
using Testbed.Results;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Planning;

/// <summary>The requests of <c>--app</c>, and the way to the application.</summary>
internal sealed record AppPlan(AppScript Script, Func<HttpMessageHandler> Connect)
{
    private const int MaxFileKibibytes = 256;

    /// <summary>The text that every success contains, or null if the run learns what a success looks like.</summary>
    public string? Expected { get; init; }

    /// <summary>The requests per second, or null if the run finds a rate that the application sustains.</summary>
    public int? Rate { get; init; }

    /// <summary>Checks what needs neither the file nor the store.</summary>
    public static void Check(RunRequest run)
    {
        if (run.Spec.Has(Flags.App))
        {
            ThrowIf(!run.Store.MayHoldOthersKeys,
                "--app needs the database that the application uses; give it with --compose, --service or --nodes URL", Flags.App);
        }
        else if (Array.Find(Flags.OfApp, run.Spec.IsMeant) is { } flag)
        {
            throw new UsageException($"{flag.Name} needs --app", flag);
        }
        else if (run.Thresholds.Limits.FirstOrDefault(each => each.Metric.Source == MetricSource.App) is { } limit)
        {
            throw new UsageException($"--limit \"{limit.Text}\": this run has no --app", Flags.Threshold);
        }
    }

    /// <summary>Reads the requests. Returns null if the run has no <c>--app</c>.</summary>
    public static AppScript? Read(RunRequest run)
    {
        if (run.Spec.Get(Flags.App) is not { } given)
        {
            return null;
        }

        var script = Parse(given, run.Spec.Get(Flags.AppRequests));
        ThrowIf(script.ReadBack is null && run.Thresholds.Limits.Any(each => each.Metric.Name == AppLimits.LostName),
            $"--limit {AppLimits.LostName} needs a .http file in --app, with a second request that reads an id back",
            Flags.Threshold);
        return script;
    }

    /// <summary>Finds the containers that the requests name, in the same way as those of <c>--nodes</c>.</summary>
    public static async Task<AppPlan> ReachAsync(AppScript script, RunRequest run, CancellationToken cancel)
    {
        Dictionary<string, string[]> routes = [];
        var isRelayed = false;
        if (run.Place.Containers is { } choice && run.UserPlatform is { } platform)
        {
            var all = await platform.ListAsync(choice, run.Place.NodeAccess, cancel);
            AppRequest?[] requests = [.. script.Preparations, script.Probe, script.ReadBack];
            foreach (var url in requests.OfType<AppRequest>().Select(request => request.Sample))
            {
                var address = AddressOf(url.IdnHost, url.Port);
                var named = new ContainerNames(all).At(address);
                var shortest = await new ContainerNames(all).ResolveAsync(address);
                isRelayed |= named.Exists(each => shortest.Any(each.Door.IsTunnel));

                // An application that exits is restarted, perhaps at another address.
                var mayMove = named.Exists(each => each.HasRestartPolicy);
                routes[address] = await new ContainerNames(all) { MayMove = mayMove }.ResolveAsync(address);
            }
        }

        // The containers of a scaled service take turns.
        uint turn = 0;
        var trust = TrustOf(run.Spec.Get(Flags.AppTrust));
        return new AppPlan(script, () => AppTransport.Connect(Route, isRelayed, trust))
        {
            Expected = run.Spec.Get(Flags.AppExpect), Rate = run.Spec.Find(Flags.AppRate),
        };

        DnsEndPoint Route(DnsEndPoint target)
        {
            if (routes.GetValueOrDefault(AddressOf(target.Host, target.Port)) is not { } ways)
            {
                return target;
            }

            var way = ways[Interlocked.Increment(ref turn) % ways.Length];
            var port = int.Parse(NodePlace.PortOf(way), CultureInfo.InvariantCulture);
            return new DnsEndPoint(NodePlace.HostOf(way).Trim('[', ']'), port);
        }
    }

    /// <summary>Says how many requests go where, and what they cannot show.</summary>
    public IEnumerable<string> Describe(RunRequest run)
    {
        var load = run.Load;
        var rate = Rate ?? AppLog.RequestsPerSecond;
        var count = Units.Count((long)((load.WarmupNanos + load.DurationNanos) / 1e9 * rate));
        var total = load.UntilInterrupted ? "until Ctrl-C" : $"about {count} in all, and more while the run waits";
        var harm = Script.OnlyReads ? "" : "; the run cannot delete what they create";
        foreach (var request in Script.Preparations)
        {
            yield return $"{Script.Describe(request)} is sent once, and its cookies and values are kept";
        }

        var bound = Rate is null ? "up to " : "";
        yield return $"{bound}{rate} requests a second go to {Script.Describe(Script.Probe)}, {total}{harm}";
        if (Script.ReadBack is { } read)
        {
            yield return $"{Script.Describe(read)} reads one write of {AppProber.WritesPerSpotCheck} at once, and "
                + $"all at the end, {AppReader.Concurrency} at a time";
        }

        if (ReadOnlyNote is { } note)
        {
            yield return note;
        }
    }

    public string? ReadOnlyNote => !Script.OnlyReads ? null
        : $"a {Script.Probe.Method} only reads, so it cannot show that the application fails to write; "
            + "give --app a request that writes, as in \"POST URL\"";

    private static RemoteCertificateValidationCallback? TrustOf(string? given) => given switch
    {
        null => null,
        AppTransport.TrustAny => (_, _, _, _) => true,
        _ => AppTransport.Trusting(
            UserTextFile.Read(given, TableLayout.Printable($"{AppTransport.TrustOption}: {given}"), MaxFileKibibytes)),
    };

    private static string AddressOf(string host, int port) =>
        FormattableString.Invariant($"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host.Trim('[', ']')}]" : host)}:{port}");

    private static AppScript Parse(string given, IReadOnlyList<string> chosen)
    {
        var option = Flags.App.Name;
        if (Passwords.IsRequest(given))
        {
            return new AppScript(option, [new(option, given)], chosen, Environment.GetEnvironmentVariable, _ => "");
        }

        var name = TableLayout.Printable($"{option}: {given}");
        var lines = HttpFile.Lines(name, UserTextFile.Read(given, name, MaxFileKibibytes));
        return new AppScript(name, lines, chosen, Environment.GetEnvironmentVariable, body => UserTextFile.Read(
            Path.Combine(Path.GetDirectoryName(given)!, body.Text),
            TableLayout.Printable($"{body.Place}: {body.Text}"), MaxFileKibibytes));
    }
}
