using System.Globalization;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Raft;

/// <summary>A core's metrics by name.</summary>
internal sealed class RecordedStatus : IStatusSink
{
    private readonly SortedDictionary<string, string> _metrics = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, string> All => _metrics;

    public string this[string name] => _metrics[name];

    public void Gauge(string name, long value) =>
        _metrics[name] = value.ToString(CultureInfo.InvariantCulture);

    public void Counter(string name, long value) =>
        _metrics[name] = value.ToString(CultureInfo.InvariantCulture);

    public void Text(string name, string value) => _metrics[name] = value;

    public override string ToString() => string.Join(", ", _metrics.Select(f => $"{f.Key}={f.Value}"));
}
