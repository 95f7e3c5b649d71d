using System.Globalization;
using System.Text;
using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class HistoryLineTests
{
    [Fact]
    public void Each_event_is_the_line_that_the_format_describes()
    {
        var random = new Random(1);
        var line = new byte[HistoryLine.MaxBytes];
        for (var i = 0; i < 10_000; i++)
        {
            var e = AnyEvent(random);
            Assert.Equal(Line(e), Encoding.UTF8.GetString(line, 0, HistoryLine.Write(e, line)));
        }
    }

    private static HistoryEvent AnyEvent(Random random) => new(
        random.Next(int.MinValue, int.MaxValue), (HistoryEventType)random.Next(4),
        (HistoryKind)random.Next(5), random.NextInt64(long.MinValue, long.MaxValue), AnyValue(random),
        random.NextInt64(long.MinValue, long.MaxValue))
    {
        Expected = AnyValue(random),
    };

    private static ulong AnyValue(Random random) => random.Next(3) switch
    {
        0 => 0,
        1 => ValueIdentity.Compose(ValueIdentity.WholeNumbers, (ulong)random.Next(100)),
        _ => (ulong)random.NextInt64(1, long.MaxValue),
    };

    private static string Line(in HistoryEvent e)
    {
        var type = e.Type == HistoryEventType.Invoke ? "invoke" : HistoryNames.Of(e.Outcome);
        var value = e.Kind == HistoryKind.Cas
            ? $"[{Spelled(e.Expected)},{Spelled(e.Value)}]" : Spelled(e.Value);
        return string.Create(CultureInfo.InvariantCulture,
            $"{{\"process\":{e.Process},\"type\":\"{type}\",\"f\":\"{HistoryNames.Of(e.Kind)}\",")
            + string.Create(CultureInfo.InvariantCulture,
                $"\"key\":{e.Key},\"value\":{value},\"time\":{e.TimeNanos}}}\n");
    }

    private static string Spelled(ulong value) =>
        value == 0 ? "null"
        : ValueIdentity.Writer(value) == ValueIdentity.WholeNumbers ? ValueIdentity.Format(value)
        : $"\"{ValueIdentity.Format(value)}\"";
}
