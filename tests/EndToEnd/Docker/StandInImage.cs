using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>Builds stand-ins for official images from installed programs, so that tests need no registry.</summary>
internal static class StandInImage
{
    private const int NotInstalled = 3;

    /// <summary>Returns the name of a stand-in. It is built on first use, and stays in the engine.</summary>
    /// <param name="store">One of the names at the top of build.sh.</param>
    public static async Task<string> OfAsync(string store)
    {
        DockerEngine.Require();
        var (exitCode, output, error) = await Tool.RunAsync(
            Repository.Of("tests", "EndToEnd", "Docker", "StandIns", "build.sh"), [store]);
        Installed.Require(exitCode != NotInstalled, error);
        Assert.True(exitCode == 0, error);
        return output.Trim();
    }
}
