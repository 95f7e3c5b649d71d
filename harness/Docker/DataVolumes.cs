using System.Formats.Tar;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Links;

namespace Testbed.Harness.Docker;

/// <summary>
/// Manages one size-limited volume per node. The volumes are tmpfs, the only type that every engine can limit without
/// extra privileges. A tmpfs volume is emptied when its last mount goes away, so an idle container keeps the volumes
/// mounted and the data survives a node kill. Methods throw <see cref="EngineException"/>.
/// </summary>
/// <param name="idle">Returns the parameters for an idle container with the given name suffix.</param>
internal sealed class DataVolumes(
    ClusterContainers containers, Func<string, CreateContainerParameters> idle, int nodes, long bytes)
{
    private readonly string[] _volumes = new string[nodes];
    private readonly string[] _holders = new string[nodes];
    private int _renewals;

    public long Bytes => bytes;

    /// <summary>
    /// Creates empty volumes for the given nodes. Their old volumes remain until the cluster is removed, because the
    /// container that mounts them is still in use.
    /// </summary>
    public async Task RenewAsync(IReadOnlyList<int> renewed)
    {
        var client = containers.Engine.Client;
        var part = FormattableString.Invariant($"volumes{Interlocked.Increment(ref _renewals)}");
        foreach (var node in renewed)
        {
            var volume = new VolumesCreateParameters
            {
                Name = _volumes[node] = $"{containers.Name}-{part}-{LinkPlan.NodeName(node)}",
                Driver = "local",
                DriverOpts = new Dictionary<string, string>
                {
                    ["type"] = "tmpfs", ["device"] = "tmpfs",
                    ["o"] = FormattableString.Invariant(
                        $"size={bytes},mode=0755,uid={ContainerLayout.UserId},gid={ContainerLayout.UserId}"),
                },
                Labels = containers.Labels,
            };
            await Engine.CallAsync(c => client.Volumes.CreateAsync(volume, c));
        }

        var plan = idle(part);
        plan.HostConfig!.Mounts = [.. renewed.Select(node => MountOf(node, HeldAt(node)))];
        var holder = await containers.CreateAsync(plan);
        await Engine.CallAsync(c => client.Containers.StartContainerAsync(holder, new ContainerStartParameters(), c));
        foreach (var node in renewed)
        {
            _holders[node] = holder;
        }
    }

    public Mount MountOf(int node, string target) =>
        new() { Type = "volume", Source = _volumes[node], Target = target };

    /// <summary>
    /// Writes a file of zeros into a node's volume through the engine's archive API. That API cannot delete a file, so
    /// pass a size of zero to free the space.
    /// </summary>
    public async Task WriteFillerAsync(int node, long fillerBytes)
    {
        // The local file is sparse, so it uses no disk space.
        await using var zeros = File.Create(Path.GetTempFileName(), 1 << 16, FileOptions.DeleteOnClose);
        zeros.SetLength(fillerBytes);
        await containers.PutAsync(
            _holders[node], HeldAt(node), [new GnuTarEntry(TarEntryType.RegularFile, "filler") { DataStream = zeros }]);
    }

    private static string HeldAt(int node) => "/volumes/" + LinkPlan.NodeName(node);
}
