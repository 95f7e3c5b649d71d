using System.Diagnostics;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Machine;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Real system calls under the filter, then a power failure. At first there is a file "old".</summary>
public sealed class NodeDiskTests : IDisposable
{
    private const string Prelude = """
        import ctypes, mmap, threading
        from os import *
        libc = ctypes.CDLL(None, use_errno=True)
        def file(name, flags=0): return open(name, O_RDWR | O_CREAT | flags, 0o644)
        def put(name, text): write(file(name, O_TRUNC), text.encode())
        def keep(name): fsync(open(name, O_RDONLY))
        def msync(m, at, flags): libc.msync(ctypes.byref(ctypes.c_char.from_buffer(m), at), ctypes.c_size_t(1), flags)

        """;

    private readonly ScratchDirectory _scratch = new();
    private readonly NodeDisk _disk = new();

    public NodeDiskTests()
    {
        Installed.Require(SyncFilter.Refusal is null, SyncFilter.Refusal ?? "");
        Directory.CreateDirectory(In(""));
        File.WriteAllText(In("old"), "000");
    }

    public void Dispose()
    {
        _disk.Dispose();
        _scratch.Dispose();
    }

    [Theory]
    [InlineData("put('old', '1')", "000")]
    [InlineData("put('old', '1'); keep('old'); put('old', '22')", "1")]
    [InlineData("put('old', '1'); keep('.')", "000")]
    [InlineData("truncate(getcwd() + '/old', 1)", "000")]
    [InlineData("f = file('old'); ftruncate(f, 1); posix_fallocate(f, 0, 9000)", "000")]
    [InlineData("libc.fallocate(file('old'), 3, ctypes.c_long(0), ctypes.c_long(2))", "000")]
    [InlineData("f = file('old'); pwrite(f, b'1', 1); fdatasync(f); pwrite(f, b'2', 2)", "010")]
    [InlineData("writev(file('old'), [b'1', b'2'])", "000")]
    [InlineData("put('a', '1'); sendfile(file('old'), file('a'), 0, 1)", "000")]
    [InlineData("put('a', '1'); copy_file_range(file('a'), file('old'), 1, 0, 2)", "000")]
    [InlineData("f = file('old'); write(f, b'1'); libc.sync_file_range(f, None, None, 7)", "000")]
    [InlineData("file('old', O_DSYNC); write(file('old', O_APPEND), b'1')", "000")]
    [InlineData("write(file('old', O_DSYNC | O_APPEND), b'1'); write(file('old'), b'22222')", "0001")]
    [InlineData("write(file('old', O_SYNC | O_TRUNC), b'1')", "1")]
    [InlineData("f = file('old'); pwritev(f, [b'1'], 1, RWF_DSYNC); pwritev(f, [b'2'], 0)", "010")]
    [InlineData("f = file('old', O_DSYNC | O_APPEND)\n"
        + "for _ in range(8): threading.Thread(target=write, args=(f, b'1')).start()", "00011111111")]
    [InlineData("m = mmap.mmap(file('old'), 0); m.write(b'1'); m.close()", "000")]
    [InlineData("m = mmap.mmap(file('old'), 0); m.write(b'1'); m.flush(); m.write(b'2')", "100")]
    [InlineData("m = mmap.mmap(file('old'), 0); m.write(b'1'); keep('old'); m.write(b'2')", "100")]
    [InlineData("m = mmap.mmap(file('old'), 0); m.write(b'11'); msync(m, 0, 4)", "110")]
    [InlineData("m = mmap.mmap(file('old'), 0); m.write(b'11'); msync(m, 1, 4)", "000")]
    [InlineData("m = mmap.mmap(file('old'), 0); m.write(b'11'); msync(m, 0, 5)", "000")]
    [InlineData("put('old', '1'); libc.fsync(open('old', O_PATH)); libc.syncfs(open('.', O_PATH))", "000")]
    [InlineData("put('old', '1'); libc.write(open('old', O_DSYNC), b'2', 1); write(file('old', O_DSYNC), b'')", "000")]
    [InlineData("pwrite(file('old'), b'11', 3); write(file('old', O_DSYNC), b'2')", "20011")]
    [InlineData("assert libc.syscall(425, 0, 0) < 0 and ctypes.get_errno() == 38; put('old', '1')", "000")]
    [Slow]
    public void A_file_goes_back_to_its_own_last_sync(string script, string left)
    {
        Run(script);
        _ = PowerOff();
        Assert.Equal("old=" + left, Contents());
    }

    [Theory]
    [InlineData("put('a', '1'); keep('a')", false, "a=1 old=000")]
    [InlineData("put('a', '1'); keep('a')", true, "old=000")]
    [InlineData("put('a', '1'); keep('a'); keep('.')", true, "a=1 old=000")]
    [InlineData("put('a', '1'); rename('a', 'old'); keep('.')", false, "old=")]
    [InlineData("put('a', '1'); keep('a'); rename('a', 'old')", false, "a=1 old=000")]
    [InlineData("rename('old', 'a'); put('old', '1'); keep('old')", false, "a=000 old=1")]
    [InlineData("put('old', '1'); unlink('old')", false, "old=000")]
    [InlineData("unlink('old'); keep('.')", false, "")]
    [InlineData("makedirs('d/e'); put('d/e/a', '1'); keep('d/e/a'); rename('d', 'f')", false, "d/e/a=1 old=000")]
    [InlineData("mkdir('d'); put('d/a', '1'); keep('d/a'); rename('d', '../trash'); keep('.')", false, "old=000")]
    [InlineData("mkdir('d'); put('d/a', '1'); keep('d/a'); rename('d', '../trash')", false, "d/a=1 old=000")]
    [InlineData("mkdir('d'); put('d/a', '1'); keep('d/a'); keep('d')", true, "old=000")]
    [InlineData("mkdir('d'); rename('old', 'd/a'); keep('.')", false, "d/a=000")]
    [InlineData("mkdir('d'); rename('old', 'd/a'); keep('.')", true, "")]
    [InlineData("put('old', '1'); write(file('a', O_DSYNC), b'2'); rename('a', 'b')", false, "a=2 old=000")]
    [InlineData("put('../a', '1'); keep('../a'); rename('../a', 'a'); keep('.')", false, "a=1 old=000")]
    [InlineData("makedirs('../d/e'); put('../d/e/a', '1'); keep('../d/e/a'); keep('../d/e'); keep('../d'); "
        + "rename('../d', 'd/'); keep('.')", true, "d/e/a=1 old=000")]
    [InlineData("mkdir('../d'); put('../d/a', '1'); keep('../d/a'); rename('../d', 'd')", false, "old=000")]
    [InlineData("put('a', '1'); keep('a'); rename('a', 'old'); put('log', '2'); keep('log')", false, "log=2 old=1")]
    [InlineData("put('a', '1'); keep('a'); rename('a', 'old'); put('log', '2'); keep('log')", true, "old=000")]
    [InlineData("put('a', '1'); keep('a'); unlink('a'); put('old', '2222'); keep('old')", false, "a=1 old=2222")]
    [InlineData("mkdir('d'); f = file('d/a'); fsync(f); rename('d', 'e'); write(f, b'1'); fsync(f)", false, "e/a=1 old=000")]
    [InlineData("f = file('a'); ftruncate(f, 1); fsync(f); rename('a', 'old'); write(f, b'1'); fdatasync(f)", false, "old=1")]
    [InlineData("f = file('a'); ftruncate(f, 1); fsync(f); rename('a', 'old'); m = mmap.mmap(f, 0); m[0] = 49; m.flush()", false, "old=1")]
    [InlineData("rename('old', 'a'); keep('a')", false, "a=000")]
    [InlineData("rename('old', 'a'); fdatasync(file('a'))", false, "old=000")]
    [InlineData("put('a', '1'); keep('a'); libc.renameat2(-100, b'old', -100, b'a', 2); keep('a')", false, "a=000 old=1")]
    [InlineData("f = open('.', O_TMPFILE | O_RDWR); write(f, b'1'); fsync(f); write(f, b'2'); "
        + "link(f'/proc/self/fd/{f}', 'a', src_dir_fd=f); keep('.')", false, "a=1 old=000")]
    [Slow]
    public void Names_go_back_to_their_last_sync(string script, bool isStrict, string left)
    {
        Run(script);
        _ = PowerOff(isStrict);
        Assert.Equal(left, Contents());
    }

    [Fact]
    [Slow]
    public void What_an_earlier_life_did_not_sync_is_lost_too()
    {
        Run("put('old', '1'); put('a', '2')");
        Run("keep('a')");
        _ = PowerOff();
        Assert.Equal("a=2 old=000", Contents());
    }

    [Fact]
    [Slow]
    public void With_tearing_a_rename_can_arrive_without_its_data()
    {
        Run("put('a', '1'); rename('a', 'old')");
        _ = _disk.PowerOff(isStrict: false, new Queue<bool>([true, false]).Dequeue);
        Assert.Equal("old=", Contents());
    }

    [Fact]
    [Slow]
    public void The_evidence_says_what_was_done_to_each_file()
    {
        var origin = Stopwatch.GetTimestamp();
        Run("put('snapshot.tmp', 'x' * 48000); rename('snapshot.tmp', 'snapshot'); keep('.'); unlink('old')");
        Assert.Matches(
            @"^snapshot: 48 kB written, never synced, renamed from snapshot.tmp at \d+\.\d s; old: removed at \d",
            FileLoss.Describe(PowerOff().Files, origin));
    }

    [Theory]
    [InlineData("unlink('twin')")]
    [InlineData("unlink('twin'); unlink('old')")]
    [InlineData("put('old', '1'); chmod('old', 0o400)")]
    [Slow]
    public void Hard_links_modes_and_times_come_back(string script)
    {
        Linux.Link(In("old"), In("twin"));
        var before = Linux.Stat(In("old"))!.Value;
        Run(script);

        _ = PowerOff();

        var after = Linux.Stat(In("old"))!.Value;
        Assert.Equal("old=000 twin=000", Contents());
        Assert.Equal((2u, before.Mode, before.Modified), (after.Links, after.Mode, after.Modified));
    }

    [Fact]
    [Slow]
    public void Nothing_outside_is_touched_whatever_links_take_the_place_of_files()
    {
        Run("""
            mkdir('../outside'); mkdir('d'); put('d/file', 'ours'); keep('d/file'); symlink('old', 'soft'); keep('.')
            put('old', 'theirs'); link('old', '../outside/file')
            unlink('d/file'); rmdir('d'); symlink('../outside', 'd'); unlink('soft')
            """);

        _ = PowerOff();

        Assert.Equal("theirs", File.ReadAllText(_scratch.In("outside", "file")));
        Assert.Equal("d/file=ours old=000 soft=000", Contents());
        Assert.Equal("old", new FileInfo(In("soft")).LinkTarget);
    }

    [Theory]
    [InlineData("put('../a', '1'); rename('../a', 'a'); keep('.')", "wrote a outside its data directory")]
    [InlineData(@"put(b'\xff', '1'); keep('.'); unlink(b'\xff')", "not valid UTF-8")]
    [InlineData("d = getcwd(); unlink('old'); rmdir(d); mkdir(d)", "has replaced its data directory")]
    [InlineData("d = getcwd(); rename(d, d + '.old'); mkdir(d)", "has replaced its data directory")]
    [InlineData("put('a', 'x' * (128 << 20)); m = mmap.mmap(file('a'), 0)\nfor _ in range(20): m.flush()", "memory-mapped data in a")]
    [Slow]
    public void Nothing_is_undone_where_it_is_not_known_what_is_durable(string script, string why)
    {
        Run(script);
        _disk.Inspect();

        Assert.Contains(why, _disk.Doubt, StringComparison.Ordinal);
        Assert.Null(_disk.PowerOff(isStrict: false, () => false));
    }

    [Theory]
    [InlineData("+S", "old")]
    [InlineData("+D", "")]
    [Slow]
    public void Nothing_is_undone_where_an_attribute_makes_changes_synchronous(string attribute, string name)
    {
        Run("pass");
        using var chattr = Process.Start(Installed.Program("chattr"), [attribute, In(name)]);
        chattr.WaitForExit();
        Assert.SkipUnless(chattr.ExitCode == 0, "the file system lacks the attribute");

        Assert.Null(_disk.PowerOff(isStrict: false, () => false));
        Assert.Contains("chattr", _disk.Doubt, StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public void What_comes_back_has_its_extended_attributes()
    {
        Run("""
            mkdir('d'); setxattr('d', 'user.a', b'1'); setxattr('old', 'user.a', b''); setxattr('old', 'user.b', b'2')
            keep('d'); keep('old'); rmdir('d'); unlink('old')
            """);
        _ = PowerOff();
        Run("assert [getxattr('d', 'user.a'), getxattr('old', 'user.a'), getxattr('old', 'user.b')] == [b'1', b'', b'2']");
    }

    [Theory]
    [InlineData("unlink('old'); put('a', '1'); keep('a')", true)]
    [InlineData("put('a', '1'); keep('a'); unlink('old')", false)]
    [InlineData("put('a', '1'); keep('a'); rename('a', 'old')", false)]
    [Slow]
    public void A_name_is_lost_out_of_order_only_if_a_sync_came_after_its_change(string script, bool isReordered)
    {
        Run(script);
        Assert.Equal(isReordered, PowerOff().Files.Any(file => file.IsReordered));
    }

    [Fact]
    [Slow]
    public void A_write_does_not_wait_for_a_process_that_computes_after_its_durable_write()
    {
        // The child computes until the parent has written, or for two seconds of CPU time.
        Run("""
            stage = mmap.mmap(-1, 1)
            if fork() == 0:
                write(file('old', O_DSYNC), b'1'); stage[0] = 1
                while stage[0] == 1 and times().user < 2: sum(range(10000))
                _exit(stage[0])
            while stage[0] == 0: sched_yield()
            write(file('old'), b'22'); stage[0] = 0
            assert wait()[1] == 0
            """);
        _ = PowerOff();
        Assert.Equal("old=100", Contents());
    }

    [Fact]
    public void A_data_directory_that_is_a_link_is_not_followed()
    {
        _disk.Mount(Directory.CreateSymbolicLink(_scratch.In("link"), In("")).FullName);
        Assert.Contains("symbolic link", _disk.Doubt, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("file('old')", null)]
    [InlineData("file('old', O_DSYNC)", "O_SYNC")]
    [InlineData("libc.syscall(437, -100, b'old', (ctypes.c_long * 3)(O_RDWR), 24)", null)]
    [InlineData("libc.syscall(437, -100, b'old', (ctypes.c_long * 3)(O_RDWR | O_SYNC), 24)", "O_SYNC")]
    public void Only_the_flags_of_openat_and_openat2_make_the_sync_count_incomplete(string script, string? uncounted)
    {
        var tally = new SyncTally();
        Run(script, new SyncWatch(0, tally, () => true, disk: null));
        Assert.Equal(uncounted, tally.Uncounted);
    }

    [Fact]
    public void A_file_opened_without_a_lock_is_read_and_written_at_the_given_offsets()
    {
        using var file = Linux.Open(In("old"), Linux.ReadWrite)!;
        var last = new byte[1];

        RandomAccess.Write(file, "7"u8, fileOffset: 2);
        _ = RandomAccess.Read(file, last, fileOffset: 2);

        Assert.Equal("old=007", Contents());
        Assert.Equal("7"u8, last);
    }

    private string In(string name) => _scratch.In("data", name);

    private void Run(string script) => Run(script, new SyncWatch(0, new SyncTally(), () => true, _disk));

    private void Run(string script, SyncWatch watch)
    {
        var python = new ProcessStartInfo(Installed.Program("python3"), ["-S", "-c", Prelude + script])
        {
            WorkingDirectory = In(""), RedirectStandardError = true,
        };
        using var process = watch.Start(python, In(""))!;
        Assert.Equal("", process.StandardError.ReadToEnd());
        process.WaitForExit();
    }

    private Rollback PowerOff(bool isStrict = false)
    {
        _disk.Inspect();
        Assert.Null(_disk.Doubt);
        return _disk.PowerOff(isStrict, () => false)!;
    }

    private string Contents() => string.Join(' ', Directory.GetFiles(In(""), "*", SearchOption.AllDirectories)
        .Order(StringComparer.Ordinal)
        .Select(path => $"{Path.GetRelativePath(In(""), path)}={File.ReadAllText(path)}"));
}
