using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Docker.Images;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>image</c>: builds a container image of the harness.</summary>
internal static class ImageCommand
{
    public static CliCommand Create(CliContext context)
    {
        var program = ContainerCommands.NodeProgramOption();
        var tag = Values.Text(
            "--tag", "NAME", $"Name of the image. [default: {ContainerLayout.HarnessImage}]");
        var file = Values.Text(
            "--file", "PATH", "Writes the image to an archive for 'docker load', kind or ctr instead of loading it. Does not require Docker.");
        return new CliCommand(
            "image",
            "Builds a container image of this harness and the built-in nodes, and loads it into the Docker engine. "
            + "Needs no builder or registry.",
            "harness image", "harness image --file testbed.tar").With(program, tag, file).Does(async (parse, cancel) =>
            {
                var name = parse.GetValue(tag) ?? ContainerLayout.HarnessImage;
                if (parse.GetValue(file) is { } path)
                {
                    return Write(
                        context, parse.GetValue(program), name, Path.GetFullPath(path, context.DirectoryPath));
                }

                var exitCode = await ContainerCommands.MakeAsync(
                    context, parse.GetValue(program), HarnessFiles.Of, name, ContainerLayout.HarnessImage,
                    cancel);
                context.Out.WriteLine($"docker run --rm -v \"$PWD:/results\" {name} run --kill 2");
                return exitCode;
            });
    }

    private static int Write(CliContext context, string? program, string name, string path)
    {
        var node = (program ?? context.NodeProgram) is { } given
            ? Path.GetFullPath(given, context.DirectoryPath) : null;
        var architecture = NodeImage.OwnArchitecture;
        try
        {
            var files = HarnessFiles.Of(node);
            using var archive = File.Create(path);
            ImageArchive.Write(
                archive, files, architecture, ImageArchive.HashOf(files, architecture),
                [NodeImage.Whole(name)]);
        }
        catch
        {
            // A later step must load neither an old archive nor half of one. A link or a device must stay.
            if (new FileInfo(path) is { Exists: true, LinkTarget: null, Length: > 0 } stale)
            {
                stale.Delete();
            }

            throw;
        }

        context.Out.WriteLine(FormattableString.Invariant(
            $"{path} ({new FileInfo(path).Length / 1e6:F1} MB, {architecture}) contains {NodeImage.Whole(name)}"));
        return ExitCodes.Ok;
    }
}
