using Testbed.Harness.Options;
using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

[Slow]
public sealed class SourceCommitTests
{
    [Fact]
    public void A_store_has_the_commit_of_its_description_or_of_the_working_directory_but_never_that_of_Testbed()
    {
        using var temporary = new ScratchDirectory();
        var store = Directory.CreateDirectory(temporary.In("store")).FullName;
        var elsewhere = Directory.CreateDirectory(temporary.In("elsewhere")).FullName;
        var description = Path.Combine(store, "store.json");
        string Git(params string[] words) => Programs.Run(Installed.Program("git"), ["-C", store, .. words]).Text;
        File.WriteAllText(description, "{}");
        Git("init", "-q");
        Git("add", ".");
        Git("-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-qm", "first");
        var commit = Git("rev-parse", "HEAD").Trim();
        File.WriteAllText(Path.Combine(store, "trend.csv"), "");

        Assert.Equal(40, commit.Length);
        Assert.Equal(commit, SourceCommit.OfStore(description, elsewhere));
        Assert.Equal(commit, SourceCommit.OfStore(null, store));
        Assert.Null(SourceCommit.OfStore(null, elsewhere));
        Assert.Null(SourceCommit.OfStore(null, ProjectReferenceTests.Root));
        File.WriteAllText(description, "{ }");
        Assert.Equal(commit + ".changed", SourceCommit.OfStore(description, elsewhere));
    }
}
