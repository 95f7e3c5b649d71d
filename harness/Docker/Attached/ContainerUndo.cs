using System.Globalization;
using System.Net;
using Docker.DotNet.Models;
using Testbed.Faults;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Docker.Attached;

/// <summary>The ways to undo a fault. Labels store their names.</summary>
internal enum UndoStep
{
    Start,
    Unpause,
    SetCpuQuota,
    SetNanoCpus,
    RemoveRoutes,
}

/// <summary>
/// Stores how to undo the faults in a user's containers. An entry is an empty volume with labels, so it is found
/// wherever <c>cluster prune</c> runs. Methods throw <see cref="EngineException"/>.
/// </summary>
internal sealed class ContainerUndo(Engine engine, Toolbox toolbox, string run)
{
    private const string Label = "io.testbed.undo";

    private readonly AddressKeeper _addresses = new(engine, toolbox);

    /// <summary>Refuses containers under another run's fault. This run would restore that fault's state.</summary>
    public async Task RequireNoneAsync(IReadOnlyList<string> containers)
    {
        var entries = await ReadAsync(_ => true);
        var active = entries.FindAll(each => containers.Contains(each.Container));
        if (active is [var entry, ..])
        {
            // A node that is down has the exit code of a store that does not respond.
            var message =
                $"{entry.Name} is under a fault of another run; wait for that run, or if it was killed: harness cluster prune";
            var isDown = active.Exists(each => each.Step is UndoStep.Start or UndoStep.Unpause);
            throw isDown ? new AttachException(message) : new UsageException(message);
        }
    }

    /// <summary>Undoes the faults of dead harnesses, or of all. Counts the successes and the failures.</summary>
    public static async Task<(int Undone, int Left)> PruneAsync(Engine engine, bool all, Action<string> tell)
    {
        var isOrphan = await Removal.OrphanTestAsync(engine);
        await using var toolbox = new Toolbox(engine, new ClusterOptions
        {
            Strategy = "", LogDirectory = "", DataDirectory = "", Seed = 0, Faults = [FaultKinds.Partition], Warn = tell,
        });
        var entries = await new ContainerUndo(engine, toolbox, "").ReadAsync(labels => all || isOrphan(labels));
        var log = new UndoLog(tell) { Tell = tell };
        entries.ForEach(entry => log.Add(entry));
        return await log.TryUndoAsync();
    }

    public async Task<IUndoEntry> AddAsync(UserContainer container, UndoStep step, long value = 0)
    {
        var addresses = AddressKeeper.AddressesOf(container);
        var entry = new Entry(this, $"testbed-undo-{Guid.NewGuid():N}", container.Id, container.Name, step, value, addresses);
        var labels = new Dictionary<string, string>
        {
            [Label] = FormattableString.Invariant($"{container.Id} {container.Name} {step} {value} {addresses}"),
            [ContainerLabels.Run] = run,
            [ContainerLabels.Owner] = ContainerLabels.Me(),
            [HarnessContainer.Label] = engine.OwnContainer ?? "",
        };
        var volume = new VolumesCreateParameters { Name = entry.Volume, Labels = labels };
        await Engine.CallAsync(c => engine.Client.Volumes.CreateAsync(volume, c));
        return entry;
    }

    public Task ApplyAsync(UserContainer container, UndoStep step, long value, string addresses = "")
    {
        var api = engine.Client.Containers;
        return step switch
        {
            UndoStep.Start when !container.State.Running => _addresses.StartAsync(container.Id, addresses),
            UndoStep.Unpause when container.State.Paused =>
                Engine.CallAsync(c => api.UnpauseContainerAsync(container.Id, c)),
            UndoStep.SetCpuQuota => UpdateAsync(new() { CPUQuota = value }),
            UndoStep.SetNanoCpus => UpdateAsync(new() { NanoCPUs = value }),
            UndoStep.RemoveRoutes when container.IsRunning => Blackholes.RemoveAsync(toolbox, container, value),
            _ => Task.CompletedTask,
        };

        Task UpdateAsync(ContainerUpdateParameters limit) =>
            Engine.CallAsync(c => api.UpdateContainerAsync(container.Id, limit, c));
    }

    private async Task ApplyAsync(Entry entry)
    {
        UserContainer container;
        try
        {
            container = await UserContainer.InspectAsync(engine, entry.Container);
        }
        catch (EngineException e) when (e.Status == HttpStatusCode.NotFound)
        {
            // The user has removed the container.
            return;
        }

        await ApplyAsync(container, entry.Step, entry.Value, entry.Addresses);
    }

    private Task ForgetAsync(Entry entry) =>
        Engine.CallAsync(c => engine.Client.Volumes.RemoveAsync(entry.Volume, force: true, c));

    private async Task<List<Entry>> ReadAsync(Func<IDictionary<string, string>, bool> matches)
    {
        var listed = await Engine.CallAsync(c =>
            engine.Client.Volumes.ListAsync(new() { Filters = Engine.Filter(Label) }, c));
        List<Entry> entries = [];
        foreach (var volume in listed.Volumes ?? [])
        {
            if (volume.Labels is { } labels && matches(labels)
                && labels[Label].Split(' ', 5) is [var id, var name, var word, var number, var addresses]
                && Enum.TryParse<UndoStep>(word, out var step)
                && long.TryParse(number, CultureInfo.InvariantCulture, out var value))
            {
                entries.Add(new Entry(this, volume.Name, id, name, step, value, addresses));
            }
        }

        return entries;
    }

    /// <param name="Value">The limit to restore, or the fault whose routes to remove.</param>
    /// <param name="Addresses">The addresses at which to start the container again.</param>
    private sealed record Entry(
        ContainerUndo Store, string Volume, string Container, string Name, UndoStep Step, long Value, string Addresses)
        : IUndoEntry
    {
        public string Condition => "under a fault";

        public Task ApplyAsync() => Store.ApplyAsync(this);

        public Task ForgetAsync() => Store.ForgetAsync(this);
    }
}
