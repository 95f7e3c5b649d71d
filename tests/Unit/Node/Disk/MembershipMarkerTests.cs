using Testbed.Node.Disk;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Node;

/// <summary>What a process leaves in its data directory for the next one.</summary>
public sealed class MembershipMarkerTests : IDisposable
{
    private readonly ScratchDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_next_process_finds_the_newest_note()
    {
        var sign = new MembershipMarker(_directory.FullPath);
        Assert.False(sign.IsThere);
        Assert.True(sign.Note.IsEmpty);
        sign.Leave(new byte[] { 1, 2, 3 });
        sign.Leave(new byte[] { 4, 5 });
        var next = new MembershipMarker(_directory.FullPath);
        Assert.True(next.IsThere);
        Assert.Equal([4, 5], next.Note.ToArray());
    }

    [Fact]
    public void A_note_that_cannot_be_written_takes_the_old_one_with_it()
    {
        var sign = new MembershipMarker(_directory.FullPath);
        sign.Leave(new byte[] { 1, 2, 3 });

        // A directory in the place of the file to be written refuses it as a full disk does.
        Directory.CreateDirectory(Path.Combine(_directory.FullPath, "had-a-part.new"));
        sign.Leave(new byte[] { 4, 5 });
        Assert.True(sign.IsThere);
        Assert.True(sign.Note.IsEmpty);
    }

    [Fact]
    public void Without_a_directory_there_is_neither_sign_nor_note()
    {
        var sign = new MembershipMarker("");
        sign.Leave(new byte[] { 1 });
        Assert.False(sign.IsThere);
        Assert.True(sign.Note.IsEmpty);
    }
}
