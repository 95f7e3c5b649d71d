using System.Text.Json;
using System.Text.Json.Nodes;
using Testbed.Node.Cores;
using Testbed.Node.Disk;
using Testbed.Node.Server;
using Testbed.Wire;

namespace Testbed.Node;

/// <summary>
/// Implements <c>testbed-node --formats</c>, which prints this build's wire and storage format versions as JSON. It is
/// used to check that two builds are compatible before an upgrade.
/// </summary>
internal static class FormatReport
{
    public const string Option = "--formats";

    public static void Write(IReadOnlyList<string> args, Stream output)
    {
        NodeOptionsException.ThrowIf(args is not [Option], $"{Option} cannot be combined with other arguments");

        // Each list contains all readable versions. The last entry is the version that this build writes.
        var stored = KnownCores.All.Select(core => Pair(core.Name, new JsonObject(
            DirectoryIdentity.FormatsOf(core).Select(format => Pair(format.Key, new JsonArray(format.Value))))));
        Print(output, new JsonObject
        {
            ["schema"] = "testbed.formats/1", ["source"] = StatusMetrics.Source, ["wire"] = FrameHello.CurrentVersion,
            ["stored"] = new JsonObject(stored),
        });

        static KeyValuePair<string, JsonNode?> Pair(string name, JsonNode value) => new(name, value);
    }

    public static void Print(Stream output, JsonObject report)
    {
        using (var json = new Utf8JsonWriter(output, new JsonWriterOptions { Indented = true, NewLine = "\n" }))
        {
            report.WriteTo(json);
        }

        output.WriteByte((byte)'\n');
    }
}
