using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace Testbed.Links;

/// <summary>
/// Identifies the node or client that connected to a shared listen address by finding the local process that owns the
/// socket. The name comes from the harness's <c>ProcessMark</c>, an environment variable or the working directory. If
/// none of these gives a known name, the parent process is checked.
/// </summary>
internal static partial class Dialler
{
    public const string Variable = "TESTBED_NODE=";

    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <summary>
    /// Returns the name of the node or client that connected, or null if its process has exited or is not recognized.
    /// </summary>
    /// <param name="parties">The node and client names to look for.</param>
    public static string? PartyOf(IPEndPoint from, IPEndPoint to, IReadOnlyCollection<string> parties) =>
        OperatingSystem.IsLinux() && InodeOf(from.Port, to.Port) is { } inode
            ? PartyWith($"socket:[{inode}]", parties) : null;

    /// <summary>
    /// Returns the inode of the connecting socket. A local connection appears in the table twice, once for each end.
    /// </summary>
    private static string? InodeOf(int localPort, int remotePort)
    {
        foreach (var table in Tables.Where(File.Exists))
        {
            foreach (var line in File.ReadLines(table).Skip(1))
            {
                // The fields are: slot, local address, remote address, state, queues, timers, retransmits, uid, timeout
                // and inode.
                var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
                if (fields.Length > 9 && PortOf(fields[1]) == localPort && PortOf(fields[2]) == remotePort)
                {
                    return fields[9];
                }
            }
        }

        return null;
    }

    private static string? PartyWith(string socket, IReadOnlyCollection<string> parties)
    {
        var known = new Dictionary<string, string?>(StringComparer.Ordinal);
        return Directory.EnumerateDirectories("/proc")
            .Where(process => char.IsAsciiDigit(Path.GetFileName(process)[0]) && PartyIn(process) is not null
                && Holds(process, socket))
            .Select(PartyIn).FirstOrDefault();

        string? PartyIn(string process)
        {
            if (known.TryAdd(process, null))
            {
                known[process] = NamesOf(process).FirstOrDefault(parties.Contains)
                    ?? (Parent().Match(Read(process, "stat", File.ReadAllText)) is { Success: true } parent
                        ? PartyIn("/proc/" + parent.Groups[1].Value) : null);
            }

            return known[process];
        }
    }

    private static IEnumerable<string> NamesOf(string process)
    {
        yield return "n" + Mark().Match(Read(process, "limits", File.ReadAllText)).Groups[1].Value;
        yield return Array.Find(
            Read(process, "environ", File.ReadAllText).Split('\0'),
            v => v.StartsWith(Variable, StringComparison.Ordinal))?[Variable.Length..] ?? "";
        yield return Path.GetFileName(Read(process, "cwd", link => new FileInfo(link).LinkTarget));
    }

    private static string Read(string process, string file, Func<string, string?> read)
    {
        try
        {
            return read(Path.Combine(process, file)) ?? "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has exited or belongs to another user.
            return "";
        }
    }

    /// <summary>
    /// Matches the file-lock limit that the harness uses to tag node processes (see <c>ProcessMark</c>). Its last two
    /// digits are the node's index.
    /// </summary>
    [GeneratedRegex(@"Max file locks +7357\d{12}0?(\d\d?) ")]
    private static partial Regex Mark();

    [GeneratedRegex(@"\) \S ([1-9]\d*) [^)]*$")]
    private static partial Regex Parent();

    private static bool Holds(string process, string socket)
    {
        try
        {
            return Directory.EnumerateFiles(Path.Combine(process, "fd"))
                .Any(file => new FileInfo(file).LinkTarget == socket);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Parses the port from a hexadecimal /proc/net/tcp address such as <c>0100007F:1F90</c>.</summary>
    private static int PortOf(string address) => int.Parse(
        address.AsSpan(address.LastIndexOf(':') + 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
