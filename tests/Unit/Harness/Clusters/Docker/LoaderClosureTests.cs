using Testbed.Harness.Docker.Images;

namespace Testbed.Tests.Unit.Clusters;

public sealed class LoaderClosureTests
{
    [Theory]
    [InlineData("/lib/x86_64-linux-gnu/libc.so.6", "lib/x86_64-linux-gnu/libc.so.6")]
    [InlineData("/opt/conda/bin/../lib/libssl.so.3", "lib/libssl.so.3")]
    [InlineData("/opt/conda/bin/../lib/./libz.so.1", "lib/libz.so.1")]
    public void A_library_keeps_its_path_unless_that_is_relative_to_the_program(string local, string inImage) =>
        Assert.Equal(inImage, LoaderClosure.InImage(local).Path);
}
