using System.Text.Json.Nodes;
using Testbed.Node;
using Testbed.Node.Cores;
using Testbed.Node.Disk;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Node;

/// <summary>What <c>testbed-node --formats</c> says.</summary>
public sealed class FormatReportTests
{
    [Fact]
    public void A_build_names_the_versions_that_its_handshake_and_its_directories_have()
    {
        using var output = new MemoryStream();
        FormatReport.Write([FormatReport.Option], output);

        var said = JsonNode.Parse(output.ToArray())!;
        Assert.Equal("testbed.formats/1", (string)said["schema"]!);
        Assert.Equal(FrameHello.CurrentVersion, (int)said["wire"]!);
        foreach (var core in KnownCores.All)
        {
            Assert.Equal(
                DirectoryIdentity.FormatsOf(core).Select(format => $"{format.Key} {format.Value}"),
                said["stored"]![core.Name]!.AsObject().Select(format => $"{format.Key} {format.Value![0]}"));
        }
    }

    [Fact]
    public void Other_options_beside_it_are_refused() => Assert.Equal("--formats cannot be combined with other arguments",
        Assert.Throws<NodeOptionsException>(
            () => FormatReport.Write([FormatReport.Option, "--id"], Stream.Null)).Message);
}
