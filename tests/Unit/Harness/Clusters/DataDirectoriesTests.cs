using Testbed.Harness.Clusters;
using Testbed.Injectors;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>What is removed of nodes' data, and what never is.</summary>
public sealed class DataDirectoriesTests
{
    [Fact]
    public void A_node_that_is_replaced_keeps_nothing_and_its_neighbours_everything()
    {
        using var directory = new ScratchDirectory();
        DataDirectories.Make(directory.FullPath);
        Fill(directory, "n1");
        var data = Fill(directory, "n2");
        DataDirectories.RemoveNode(directory.FullPath, "n2");
        Assert.False(Directory.Exists(data));
        Assert.True(File.Exists(Path.Combine(directory.FullPath, "n1", "log")));
        DataDirectories.RemoveNode(directory.FullPath, "n2");
    }

    [Fact]
    public void Data_in_a_directory_that_is_no_clusters_own_stay_and_whoever_wants_them_gone_is_told()
    {
        using var directory = new ScratchDirectory();
        var data = Fill(directory, "n2");
        Assert.Throws<NodeControlException>(() => DataDirectories.RemoveNode(directory.FullPath, "n2"));
        Assert.True(File.Exists(Path.Combine(data, "log")));
    }

    [Fact]
    public void What_somebody_put_beside_the_nodes_data_stays()
    {
        using var directory = new ScratchDirectory();
        DataDirectories.Make(directory.FullPath);
        Fill(directory, "n0");
        Fill(directory, "n31");
        Fill(directory, "notes");
        File.WriteAllText(Path.Combine(directory.FullPath, "n3.log"), "");
        File.WriteAllText(Path.Combine(directory.FullPath, "n3.txt"), "");
        DataDirectories.RemoveNodes(directory.FullPath);
        Assert.Equal(["n3.txt", "notes"], Directory.EnumerateFileSystemEntries(directory.FullPath)
            .Select(entry => Path.GetFileName(entry)!).Order(StringComparer.Ordinal));

        // It carries no marker any more: nothing there is ours.
        Fill(directory, "n0");
        DataDirectories.RemoveNodes(directory.FullPath);
        Assert.True(File.Exists(Path.Combine(directory.FullPath, "n0", "log")));
    }

    private static string Fill(ScratchDirectory directory, string node)
    {
        var data = Directory.CreateDirectory(Path.Combine(directory.FullPath, node)).FullName;
        File.WriteAllText(Path.Combine(data, "log"), "what it knows");
        return data;
    }
}
