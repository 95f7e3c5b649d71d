using System.CommandLine;
using System.Globalization;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Cli.Kube;
using Testbed.Harness.Clusters;
using Testbed.Harness.Docker;
using Testbed.Harness.Docker.Attached;
using Testbed.Harness.Docker.Images;
using Testbed.Harness.Machine.Usage;
using Testbed.Injectors;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>cluster prune</c> removes leftover containers, and <c>cluster image</c> builds the node image.</summary>
internal static class ContainerCommands
{
    public static CliCommand Prune(CliContext context)
    {
        var all = Values.Flag(
            "--all", "Also removes clusters that are still in use by a harness process or were created from another machine.");
        var images = Values.Flag("--images", "Also removes node images that no container uses.");
        var kube = new KubeOptions();
        return new CliCommand(
            "prune",
            "Removes what a killed harness left in Docker or Kubernetes, and undoes its faults in your own store.",
            "harness cluster prune",
            "harness cluster prune --all --images",
            "harness cluster prune --cluster kubernetes").With(all, images)
            .With("Kubernetes", [kube.Cluster, .. kube.OfPlace]).Does(async (parse, cancel) =>
            {
                var place = kube.IsChosen(parse) ? kube.Read(parse) : null;
                var isAll = parse.GetValue(all);
                var commands = await CommandUndo.PruneAsync(
                    CommandUndo.DefaultDirectory, isAll, context.Out.WriteLine, TimeProvider.System);
                var exitCode = place is not null ? await KubeChecks.PruneAsync(context, place, isAll, cancel)
                    : await PruneDockerAsync(context, isAll, parse.GetValue(images), commands != default, cancel);
                return commands.Left == 0 ? exitCode
                    : throw new NodeControlException($"{Units.Count(commands.Left, "fault")} could not be undone");
            });
    }

    /// <param name="hadCommands">True if faults by commands were left behind, whose user may have no Docker.</param>
    private static async Task<int> PruneDockerAsync(
        CliContext context, bool all, bool images, bool hadCommands, CancellationToken cancel)
    {
        Engine connected;
        try
        {
            connected = await Engine.ConnectAsync(cancel);
        }
        catch (EngineException) when (hadCommands && !images)
        {
            context.Out.WriteLine("did not look for containers, because Docker is not available");
            return ExitCodes.Ok;
        }

        using var engine = connected;
        var faults = await ContainerUndo.PruneAsync(engine, all, context.Out.WriteLine);
        var removed = await Removal.LeftoversAsync(engine, all);
        var nothing = faults == default && !hadCommands ? "nothing was left behind" : "nothing else was left behind";
        var text = removed is { Clusters: 0 } ? nothing : string.Create(
            CultureInfo.InvariantCulture,
            $"removed {removed.Clusters} clusters: {removed.Containers} containers, {removed.Networks} networks, {removed.Volumes} volumes");
        context.Out.WriteLine(text);
        if (images)
        {
            var count = await Removal.ImagesAsync(engine);
            context.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"removed {count} images"));
        }

        var left = removed.Left + faults.Left;
        return left == 0 ? ExitCodes.Ok : throw new EngineException(string.Create(
            CultureInfo.InvariantCulture, $"Docker failed to remove {left} objects; try again"));
    }

    public static CliCommand Image(CliContext context)
    {
        var program = NodeProgramOption();
        var tag = Values.Text("--tag", "NAME", "Additional name for the image, such as testbed-node:local.");
        return new CliCommand(
            "image",
            "Builds the node image and loads it into the Docker engine. Needs no builder or registry.",
            "harness cluster image --tag testbed-node:local").With(program, tag).Does((parse, cancel) =>
                MakeAsync(
                    context, parse.GetValue(program), ProgramFiles.Of, parse.GetValue(tag), NodeImage.Repository,
                    cancel));
    }

    internal static Option<string?> NodeProgramOption() => Values.Text(
        "--node-program", "PATH",
        "Node program to include, such as a Native AOT build. [default: TESTBED_NODE_PROGRAM, or the "
            + "one next to the harness]");

    /// <summary>
    /// Builds an image and prints the result. Failures are rethrown as <c>EngineException</c>, because a
    /// <c>ClusterStartException</c> would be reported as "the cluster did not start".
    /// </summary>
    internal static async Task<int> MakeAsync(
        CliContext context, string? program, Func<string?, ProgramFiles> filesWith, string? tag,
        string repository, CancellationToken cancel)
    {
        var path = (program ?? context.NodeProgram) is { } given
            ? Path.GetFullPath(given, context.DirectoryPath) : null;
        using var engine = await Engine.ConnectAsync(cancel);
        try
        {
            var image = await NodeImage.EnsureAsync(engine, filesWith(path), repository, cancel);
            await (tag is null ? Task.CompletedTask : image.TagAsync(engine, tag));
            var how = image.LoadedIn is { } took
                ? string.Create(CultureInfo.InvariantCulture, $"built and loaded in {took.TotalSeconds:F1} s")
                : "already exists";
            context.Out.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{image.Name} ({image.Bytes / 1e6:F1} MB, {image.Build}) {how}"));
            return ExitCodes.Ok;
        }
        catch (ClusterStartException e)
        {
            throw new EngineException(e.Message);
        }
    }
}
