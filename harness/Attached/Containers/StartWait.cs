using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Evaluation;

namespace Testbed.Harness.Attached.Containers;

/// <summary>A container that is not ready yet.</summary>
/// <param name="Why">A clause that follows the container's name.</param>
internal sealed record Latecomer(NamedContainer Container, string Why);

/// <summary>Waits for a project that is still starting, since its servers would describe another shape.</summary>
/// <param name="say">Tells the user what the wait is for.</param>
internal sealed partial class StartWait(TimeProvider time, Action<string> say)
{
    /// <summary>Limits both the whole wait and the age of a container that is waited for.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly long _begun = time.GetTimestamp();
    private readonly HashSet<string> _announced = [];

    /// <summary>Returns the containers that are about to run a server or a proxy, but run none yet.</summary>
    public static IEnumerable<Latecomer> WithoutServer(IReadOnlyList<NamedContainer> all)
    {
        string[] programs = [.. KnownServer.All.SelectMany(server => server.Programs.Concat(server.Routers))];
        var running = all.Where(each => each.Runs(programs) || each.IsProxy || each.IsCoordinator).ToList();
        var sentinels = KnownServer.All.SelectMany(server => server.Sentinels?.Programs ?? []);
        string[] awaited = [.. programs, .. NamedContainer.Proxies, .. sentinels];
        return all.Except(running).Where(IsAboutToRun).Select(each => new Latecomer(each, "runs no server yet"));

        bool IsAboutToRun(NamedContainer container)
        {
            // An image's entry point gets the program as its argument, and a script ends by executing it.
            var executed = container.Arguments.SelectMany(script => Exec().Matches(script))
                .Select(match => match.Groups[1].Value);
            if (container.Arguments.Take(2).Concat(executed).Select(CommandLines.ProgramOf).Any(awaited.Contains)
                || Companions.All.Any(each => PreparesServer(container, each)))
            {
                return true;
            }

            // A container with a server's image may also be a shell or a job for backups.
            var twins = running.FindAll(each => each.Image is not null && each.Image == container.Image);
            var words = container.Arguments.SelectMany(word => word.Split(' ', '\n')).Select(CommandLines.ProgramOf);
            var hasOnlyOptions = container.Arguments is [_, ['-', '-', ..], ..];

            // A sidecar's script may name the server beside it, for example to send it a signal.
            var beside = running.FindAll(each => each.Pod is not null && each.Pod == container.Pod);
            var absent = words.Intersect(awaited).Where(word => !beside.Exists(each => each.Runs([word])));
            return twins.Exists(twin => twin.Arguments.SequenceEqual(container.Arguments))
                || (twins.Count > 0 && (hasOnlyOptions || absent.Any()));
        }
    }

    /// <summary>Returns false at once if nothing is worth waiting for. Otherwise it pauses and returns true.</summary>
    public async Task<bool> PausesAsync(IEnumerable<Latecomer> late, CancellationToken cancel)
    {
        var young = late.Where(each => each.Container.Age < Limit).ToList();
        var left = Limit - time.GetElapsedTime(_begun);
        if (young.Count == 0 || left <= TimeSpan.Zero)
        {
            return false;
        }

        foreach (var (container, why) in young.Where(each => _announced.Add(each.Container.Id)))
        {
            var seconds = Math.Ceiling(Math.Min(left.TotalSeconds, (Limit - container.Age).TotalSeconds));
            say(TableLayout.Printable(FormattableString.Invariant($"waiting up to {seconds} s for {container.ShortName}, which {why}")));
        }

        await Task.Delay(Poll, time, cancel);
        return true;
    }

    private static bool PreparesServer(NamedContainer container, Companions companions)
    {
        var images = container.Arguments.Select(word => BitnamiScript().Match(word).Groups["image"].Value);
        return container.Runs(companions.SetUpPrograms) || companions.RunsManager(container)
            || images.Any(IsKnown);

        bool IsKnown(string image) =>
            companions.BitnamiImages.Any(name => image.StartsWith(name, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"\bexec (\S+)")]
    private static partial Regex Exec();

    [GeneratedRegex(@"^/opt/bitnami/scripts/(?<image>[\w-]+)/run\.sh$")]
    private static partial Regex BitnamiScript();
}
