using Testbed.Harness.Cli;
using Testbed.Harness.Options;

namespace Testbed.Tests.Unit.Cli;

public sealed class NativeAdviceTests
{
    [Theory]
    [InlineData("run", true, true)]
    [InlineData("run --system raft --cluster docker", true, true)]
    [InlineData("run", false, false)]
    [InlineData("run --node-program mine", true, false)]
    [InlineData("run --cluster docker --node-image mine", true, false)]
    [InlineData("run --cluster attach --nodes a:1", true, false)]
    [InlineData("run --nodes redis://localhost", true, false)]
    public async Task Only_a_run_that_native_nodes_would_speed_up_says_how_to_get_them(
        string line, bool isOffered, bool isAdvised)
    {
        using var cli = new CliRun();
        var context = cli.Context(line.Split(' ')) with { OffersNativeNodes = isOffered };
        Assert.Equal(0, await CliHost.RunAsync(context, TestContext.Current.CancellationToken));
        var run = cli.Captured!;
        Assert.Equal(
            isAdvised, NodeBuild.Advice(run.Place.StartsBundledProgram, run.Context.OffersNativeNodes) is not null);
    }
}
