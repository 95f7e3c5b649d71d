using System.Globalization;
using k8s.Models;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// Refuses the faults that would do lasting harm to a user's Pod, or would not be what their name says.
/// </summary>
internal static class PodHarm
{
    /// <summary>Programs that only start others and wait for them. They need not be stopped with the server.</summary>
    private static readonly string[] Inits =
        ["tini", "tini-static", "dumb-init", "catatonit", "docker-init", "runsvdir", "s6-svscan", "sh", "bash"];

    /// <summary>Returns a reason and its remedy if the Pod's replacement would differ from it, or null.</summary>
    /// <param name="set">Null if the user may not read it.</param>
    public static string? WhyUpgraded(V1Pod pod, V1StatefulSet? set)
    {
        if (set is null)
        {
            return "you may not read its StatefulSet, so the replacement might get a pending update; "
                + "have 'get' on statefulsets allowed";
        }

        // A rolling update spares the Pods below its partition.
        var ordinal = int.Parse(pod.Name().Split('-')[^1], CultureInfo.InvariantCulture);
        var isSpared = ordinal - (set.Spec.Ordinals?.Start ?? 0) < set.Spec.UpdateStrategy?.RollingUpdate?.Partition;
        var next = isSpared ? set.Status?.CurrentRevision : set.Status?.UpdateRevision;
        return next is null || next == pod.GetLabel("controller-revision-hash") ? null
            : "its StatefulSet has an update pending, which the replacement would get for good; finish or undo that update";
    }

    /// <summary>Returns the reason and the change of the Pod that would allow the fault, or null.</summary>
    /// <param name="inside">Null if the node's container has no shell, as is <paramref name="files"/>.</param>
    public static string? WhyNot(FaultKind kind, V1Pod pod, FoundNode node, PodInside? inside, PodFiles? files)
    {
        if (kind == FaultKinds.Partition)
        {
            return pod.Spec.HostNetwork == true ? "its machine would be cut off too; remove hostNetwork" : null;
        }

        if (kind == FaultKinds.Delete)
        {
            return WhyNoDeletion(pod, node, files);
        }

        if (WhyNoSignals(pod, inside) is { } why)
        {
            return why;
        }

        if (kind != FaultKinds.Kill)
        {
            return null;
        }

        return pod.Spec.RestartPolicy is null or "Always" ? WhyDataIsLost(pod, node, files, _ => true)
            : "its restart policy may leave it down; set that to Always";
    }

    private static string? WhyNoDeletion(V1Pod pod, FoundNode node, PodFiles? files)
    {
        if (PodDirectory.ControllerOf(pod) is not { } controller)
        {
            return "it has no controller, so nothing would replace it; run it in a StatefulSet";
        }

        if (WhyDataIsLost(pod, node, files, OutlivesPod) is { } why)
        {
            return why;
        }

        if (WhyDataIsLost(pod, node, files, volume => OutlivesPod(volume) && volume.HostPath is null) is not null)
        {
            return "it would leave its data in a hostPath if it returned on another machine; keep it on a persistent volume";
        }

        if (files is null && !node.IsArbiter && !MountsOf(pod, node).Any(mount => IsDataDirectory(mount.MountPath)))
        {
            return "its real mounts cannot be read, so a VOLUME of its image might hide the persistent one; "
                + "allow a shell in it, or mount the volume at its data directory";
        }

        // These controllers do not wait until the old Pod has stopped, whatever the Deployment's strategy is.
        return controller.Kind is "ReplicaSet" or "ReplicationController" or "Job" && !node.IsArbiter
            ? $"its {controller.Kind} would start a second server on its volume while it still runs; run it in a StatefulSet" : null;

        // No VOLUME can come between a mount and a data directory that have the same path.
        bool IsDataDirectory(string path) => path.TrimEnd('/') == node.DataDirectory?.TrimEnd('/');
    }

    private static IList<V1VolumeMount> MountsOf(V1Pod pod, FoundNode node) =>
        pod.Spec.Containers.First(each => each.Name == PodListing.PartsOf(node.Id).Container).VolumeMounts ?? [];

    private static string? WhyNoSignals(V1Pod pod, PodInside? inside)
    {
        if (pod.Spec.HostPID == true)
        {
            return "it shares the processes of its machine; remove hostPID";
        }

        if (inside is not { HasTimeout: true })
        {
            return "its container lacks the program sh or timeout; choose an image with both";
        }

        var first = CommandLines.ProgramOf(inside.Commands.FirstOrDefault(""));
        return pod.Spec.ShareProcessNamespace == true || Inits.Contains(first) ? null
            : $"{first} is process 1 of its container, which no signal from within can stop; "
                + "set shareProcessNamespace in the Pod";
    }

    /// <param name="survives">Returns true if the fault leaves a volume's files in place.</param>
    private static string? WhyDataIsLost(V1Pod pod, FoundNode node, PodFiles? files, Func<V1Volume, bool> survives)
    {
        const string remedy = "keep its data on a persistent volume";
        if (node.IsArbiter)
        {
            return null;
        }

        var planned = MountsOf(pod, node);
        var volumes =
            from mount in planned
            join volume in pod.Spec.Volumes ?? [] on mount.Name equals volume.Name
            where mount.ReadOnlyProperty != true
            where volume is { Secret: null, ConfigMap: null, Projected: null, DownwardAPI: null }
            select (Path: mount.MountPath, IsKept: survives(volume));

        // The runtime mounts an empty directory at each VOLUME of the image, even inside one of the Pod's volumes.
        var ofImage = (files?.Mounts ?? []).Except(planned.Select(mount => mount.MountPath.TrimEnd('/')))
            .Where(path => volumes.Any(volume => DataPlaces.IsIn(path, volume.Path))).ToList();
        var mounts = volumes.Concat(ofImage.Select(path => (Path: path, IsKept: false)))
            .OrderByDescending(mount => mount.Path.Length).ToList();
        if (node.DataDirectory is ['/', ..] data)
        {
            var holder = MountOf(data);
            return holder.IsKept ? null : $"its data in {data} would go with it; {RemedyFor(holder.Path)}";
        }

        // Without the directory, the data may be in any volume that is not meant for sockets, logs or temporary files.
        var candidates = mounts.FindAll(mount => !DataPlaces.IsTemporary(mount.Path)
            && !DataPlaces.IsScratch(mount.Path) && !DataPlaces.IsIn(mount.Path, "/var/log"));

        // A server may keep its data files closed, so only a file that it writes can clear the volumes that it does not
        // use.
        if (files is not null && files.Written.Select(MountOf).Any(candidates.Contains))
        {
            candidates = [.. candidates.Intersect(files.Used.Select(MountOf))];
        }

        if (candidates.Count == 0)
        {
            return $"it has no volume, so its data would go with it; {remedy}";
        }

        return candidates.Find(mount => !mount.IsKept).Path is { } lost
            ? $"its files in {lost} would go with it, and may be its data; {RemedyFor(lost)}" : null;

        (string Path, bool IsKept) MountOf(string path) => mounts.Find(mount => DataPlaces.IsIn(path, mount.Path));

        string RemedyFor(string mount) =>
            ofImage.Contains(mount) ? $"a VOLUME of its image hides the Pod's, so mount that at {mount}" : remedy;
    }

    // An inline CSI volume and an ephemeral claim belong to their Pod, as an emptyDir does.
    private static bool OutlivesPod(V1Volume volume) => volume is { EmptyDir: null, Ephemeral: null, Csi: null };
}
