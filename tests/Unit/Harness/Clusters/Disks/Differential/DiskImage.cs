using System.Diagnostics;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>
/// A real file system in a file. While it is mounted, the file holds what was sent to the disk, so a copy of it is
/// a disk that lost its power.
/// </summary>
internal sealed class DiskImage : IDisposable
{
    // In memory, or each flush of an image would wait for the machine's disk.
    private readonly string _directory = Path.Join("/dev/shm", $"testbed-{Guid.NewGuid():N}");

    /// <param name="options">Those of mkfs.</param>
    public DiskImage(string fileSystem, string options = "")
    {
        FileSystem = fileSystem;
        Installed.Program($"mkfs.{fileSystem}");
        Directory.CreateDirectory(Path.Join(_directory, "mount"));
        RunScript(FileProgram.Preparation, $"""
            truncate -s 300M running
            mkfs.$0 -q {options} running > /dev/null
            mount -t $0 -o loop running mount
            mkdir mount/data
            (cd mount/data; "$@")
            umount mount
            cp --sparse=always running prepared
            """);
    }

    public string FileSystem { get; }

    /// <summary>What is left if the power fails at the program's end.</summary>
    public DiskFacts After(FileProgram program)
    {
        RunScript(program.Command, """
            rm -rf running failed left
            cp prepared running
            mount -t $0 -o loop running mount
            (cd mount/data; "$@")
            cp running failed
            umount mount
            mount -t $0 -o loop failed mount
            cp -a mount/data left
            umount mount
            """);
        return DiskFacts.Read(Path.Join(_directory, "left"));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>The script has mounts of its own, so none is left behind however it ends.</summary>
    private void RunScript(string[] command, string script) =>
        FileProgram.Run(["unshare", "--mount", "sh", "-ec", script, FileSystem, .. command], _directory, Process.Start);
}
