using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Testbed.Node.Server;

namespace Testbed.Tests.Unit.Node;

public sealed class LogFormatterTests
{
    private const string Grpc = "Grpc.AspNetCore.Server.ServerCallHandler";

    [Fact]
    public void An_entry_is_one_line_with_its_exception()
    {
        var line = Written(Grpc, new InvalidOperationException("odd"));
        Assert.Matches(
            @"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z fail: Grpc\.\S+\[6\] it failed System\.Inv.*: odd",
            line);
        Assert.Equal('\n', line[^1]);
        Assert.Equal(1, line.Count(c => c == '\n'));
    }

    [Fact]
    public void A_caller_that_gave_up_leaves_no_error_in_the_log()
    {
        Assert.Equal("", Written(Grpc, new IOException("The client reset the request stream.")));
        Assert.NotEqual("", Written("Testbed.Node", new IOException("no space left on device")));
    }

    private static string Written(string category, Exception exception)
    {
        using var text = new StringWriter { NewLine = "\n" };
        var entry = new LogEntry<string>(
            LogLevel.Error, category, new EventId(6), "it\nfailed", exception, (s, _) => s);
        new LogFormatter().Write(entry, null, text);
        return text.ToString();
    }
}
