using Testbed.Harness;
using Testbed.Harness.Cli;
using Testbed.Harness.Options;

namespace Testbed.Tests.Unit.Cli;

public sealed class ConfirmationTests : IDisposable
{
    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData("y", true)]
    [InlineData(" Yes ", true)]
    [InlineData("", false)]
    [InlineData("no", false)]
    [InlineData(null, false)]
    public async Task Only_a_yes_goes_ahead(string? answer, bool goesAhead)
    {
        var refusal = await Record.ExceptionAsync(() => AskAsync(RunSpec.Empty, () => answer));

        Assert.Equal(goesAhead, refusal is not UsageException);
        Assert.Equal("the plan\nit kills; go ahead? [y/N] ", _cli.Error);
    }

    [Fact]
    public async Task Without_a_terminal_only_the_option_goes_ahead()
    {
        var refusal = await Assert.ThrowsAsync<UsageException>(() => AskAsync(RunSpec.Empty, null));

        Assert.Equal("it kills; to go ahead, add --yes", refusal.Message);
        await AskAsync(RunSpec.Empty.With(Flags.Yes, true), null);
    }

    private Task AskAsync(RunSpec spec, Func<string?>? read) => Confirmation.RequireAsync(
        _cli.Context() with { ReadAnswer = read }, spec, "it kills", ["the plan"],
        TestContext.Current.CancellationToken);
}
