using System.Runtime.InteropServices;
using System.Text;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Stores;

/// <summary>
/// The account that nodes run as if the harness is root. An unprivileged harness cannot switch users.
/// </summary>
internal sealed record NodeUser(string Name, uint Id, uint Group, string Home)
{
    // getpwnam returns a static buffer that all threads share.
    private static readonly Lock s_lock = new();

    private static string? Setpriv => OperatingSystem.IsLinux() ? ProgramSearch.Find("setpriv", "/") : null;

    /// <summary>
    /// Looks up the user to run nodes as. Returns null if switching users is unnecessary or impossible. If it is
    /// impossible, <see cref="Missing"/> returns the reason.
    /// </summary>
    public static NodeUser? Of(string? name)
    {
        lock (s_lock)
        {
            return IsNeeded(name) && Setpriv is not null && Look(Encoding.UTF8.GetBytes(name + "\0")) is not 0 and var found
                && Marshal.PtrToStructure<Entry>(found) is var entry
                ? new(name!, entry.Id, entry.Group, Marshal.PtrToStringUTF8(entry.Home) ?? "/") : null;
        }
    }

    public static string? Missing(string? name) => !IsNeeded(name) || Of(name) is not null ? null
        : Setpriv is null ? $"nodes cannot run as {name} without setpriv (Linux: util-linux); run the harness as an ordinary user"
        : $"cannot run the nodes as '{name}': no such user; create the user, or set start.user to another, such as 'nobody'";

    /// <summary>
    /// Wraps a command in setpriv. Unlike su, setpriv execs the command, which keeps its resource limits and parent.
    /// </summary>
    public IReadOnlyList<string> Command(IEnumerable<string> words) =>
        [Setpriv!, $"--reuid={Id}", $"--regid={Group}", "--init-groups", "--", .. words];

    public Task<bool> ReachesAsync(string directory, CancellationToken cancel) =>
        SucceedsAsync(Command(["test", "-x", directory]), cancel);

    /// <summary>Makes this user the owner of a directory. Returns false if the user still cannot write to it.</summary>
    public async Task<bool> TakeOverAsync(string directory, CancellationToken cancel) =>
        await SucceedsAsync(["chown", "-hR", $"{Id}:{Group}", directory], cancel)
        && await SucceedsAsync(Command(["test", "-w", directory]), cancel);

    private static async Task<bool> SucceedsAsync(IReadOnlyList<string> command, CancellationToken cancel) =>
        await ProgramRun.TryRunAsync(command, cancel) is not null;

    private static bool IsNeeded(string? name) =>
        name is not null && !OperatingSystem.IsWindows() && Environment.IsPrivilegedProcess;

    [DllImport("libc", EntryPoint = "getpwnam")]
    private static extern nint Look(byte[] name);

    /// <summary>The leading fields of <c>struct passwd</c>.</summary>
    private readonly record struct Entry(nint Name, nint Password, uint Id, uint Group, nint About, nint Home);
}
