using System.Net.Sockets;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Docker;
using Testbed.Harness.Machine;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clusters;

public sealed class SyncLauncherTests
{
    [Theory]
    [InlineData("qemu-x86_64", false)]
    [InlineData("qemu-aarch64", true)]
    [Slow]
    public void On_either_CPU_it_calls_the_harness_and_becomes_the_program(string emulator, bool isArm)
    {
        using var scratch = new ScratchDirectory();
        using var harness = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        harness.Bind(new UnixDomainSocketEndPoint(scratch.In("socket")));
        harness.Listen();

        Assert.Equal((0, "a b, from the environment\n"), Launch("/nowhere/sh", "/bin/sh"));
        Assert.True(harness.Poll(0, SelectMode.SelectRead));
        Assert.Equal((127, ""), Launch("/nowhere/sh"));

        (int, string) Launch(params string[] programs)
        {
            string[] words = ["sh", "-c", "echo \"$0, $WORD\"", "a b"];
            var filter = SyncFilter.Program(WatchedCall.Syncs);
            File.WriteAllBytes(
                scratch.In("launch"), SyncLauncher.Make(filter, scratch.In("socket"), programs, words.Length, isArm));
            Linux.SetMode(scratch.In("launch"), 0x1C0);
            return Programs.Run(
                "env", ["WORD=from the environment", Installed.Program(emulator), scratch.In("launch"), .. words]);
        }
    }
}
