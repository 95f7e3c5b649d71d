using System.Globalization;
using System.Text;
using Testbed.Operations;

namespace Testbed.Workloads;

/// <summary>Formats an operation stream as text, for inspection and for comparison across machines.</summary>
public static class WorkloadDump
{
    /// <summary>
    /// Returns one line for each of the first <paramref name="count"/> operations, such as <c>0 read
    /// user6284781860667377211</c>. Scans add <c>keys=N</c>, writes add <c>bytes=N</c>, and partial writes add
    /// <c>field=N</c>. A final line gives the FNV-1a hash of the preceding lines, including their newlines.
    /// </summary>
    public static IEnumerable<string> Lines(IOperationStream stream, KeyFormat keys, long count)
    {
        var hash = Fnv.Begin();
        for (long i = 0; i < count; i++)
        {
            var line = Line(stream.Draw(), keys);
            hash = Fnv.Append(Fnv.Append(hash, Encoding.UTF8.GetBytes(line)), "\n"u8);
            yield return line;
        }

        yield return string.Create(CultureInfo.InvariantCulture, $"# {count} operations, fnv1a64 {hash:x16}");
    }

    private static string Line(in WorkloadOperation operation, KeyFormat keys)
    {
        if (operation.Steps is { } steps)
        {
            return FormattableString.Invariant($"{operation.Sequence} txn ") + string.Join(", ", steps.Select(step =>
                step.Appended is { } value ? FormattableString.Invariant($"append {step.Name} {value}") : "read " + step.Name));
        }

        var name = OperationNames.Of(operation.Type);
        var line = string.Create(
            CultureInfo.InvariantCulture, $"{operation.Sequence} {name} {keys.Text(operation.Key)}");
        if (operation.ScanLength > 0)
        {
            line += string.Create(CultureInfo.InvariantCulture, $" keys={operation.ScanLength}");
        }

        if (operation.ValueBytes > 0)
        {
            line += string.Create(CultureInfo.InvariantCulture, $" bytes={operation.ValueBytes}");
        }

        return operation.IsPartial
            ? line + string.Create(CultureInfo.InvariantCulture, $" field={operation.Field}")
            : line;
    }
}
