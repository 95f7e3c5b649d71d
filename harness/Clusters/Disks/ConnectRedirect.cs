using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>Maps a port of another node to the link proxy port that forwards to it.</summary>
internal sealed record ConnectRoute(int TargetPort, int ProxyPort)
{
    /// <summary>No socket can listen on port 0, so Linux refuses every connection to it.</summary>
    private const int RefusingPort = 0;

    /// <summary>Returns true during a partition, when connections must hang instead of being refused.</summary>
    public Func<bool> IsCut { get; init; } = () => false;

    /// <summary>
    /// Returns the proxy's port, or a port that refuses connections if the target is reachable but not listening. The
    /// target's own port is never used: the target might start listening in the meantime, and the connection would then
    /// bypass the proxy.
    /// </summary>
    public int ChoosePort()
    {
        var isRefused = !IsCut() && PortProbe.IsListening(new IPEndPoint(IPAddress.Loopback, TargetPort)) == false;
        return isRefused ? RefusingPort : ProxyPort;
    }
}

/// <summary>
/// Redirects a node's TCP connections to other nodes through the link proxy, whatever address the store advertises. The
/// harness connects the node's socket on its behalf, so the node's memory and socket options are unchanged.
/// </summary>
/// <param name="routes">Maps each port of the other nodes to its route through the proxy.</param>
internal sealed class ConnectRedirect(IReadOnlyDictionary<int, ConnectRoute> routes)
{
    /// <summary>The warning shown in the run summary about an unavoidable side effect of seccomp_unotify(2).</summary>
    public const string SignalNote =
        "connections between nodes were redirected by a seccomp filter, under which a signal can make connect fail with EINTR; "
        + "to avoid this, install signal handlers with SA_RESTART, or use {reach} and {peers} with --cluster docker";

    // struct sockaddr_in and sockaddr_in6 both begin with the family and the port.
    private const int Inet = 2;
    private const int Inet6 = 10;
    private const int InetBytes = 16;
    private const int Inet6Bytes = 28;
    private const int PortOffset = 2;

    private static readonly ConcurrentDictionary<string, bool> CanDuplicateByUser = new();

    private volatile bool _wasDenied;

    /// <summary>True if the node dialled an IP address while Linux denied the harness access to the process.</summary>
    public bool WasDenied => _wasDenied;

    /// <summary>Returns false if the kernel or a container forbids redirecting the processes of this user.</summary>
    /// <param name="user">The nodes' user, or null for that of the harness.</param>
    public static bool IsPossible(NodeUser? user) =>
        SyncFilter.Refusal is null && CanDuplicateByUser.GetOrAdd(user?.Name ?? "", _ => CanDuplicateFromChild(user));

    /// <summary>
    /// Starts a node with only its <c>connect</c> calls intercepted. Used when the node has no <see cref="SyncWatch"/>.
    /// Throws <see cref="IOException"/> on failure.
    /// </summary>
    public Process? Start(ProcessStartInfo info) =>
        SyncFilter.Around([WatchedCall.Connect], Listen, () => Process.Start(info));

    /// <summary>
    /// Handles an intercepted call. A connect that cannot be redirected proceeds unchanged, and is reported as a bypass
    /// during a link fault.
    /// </summary>
    public void Answer(SyncListener listener, WaitingCall call)
    {
        if (call.Call.Kind == CallKind.Connect && ConnectInPlaceOf(listener, call) is { } error)
        {
            listener.Answer(call, error);
        }
        else
        {
            listener.Pass(call);
        }
    }

    /// <summary>
    /// Rewrites a socket address to use the proxy's port. Returns false if it is not another node's address.
    /// </summary>
    internal bool TryRewrite(Span<byte> address)
    {
        if (address.Length < InetBytes)
        {
            return false;
        }

        var isLoopback = MemoryMarshal.Read<ushort>(address) switch
        {
            Inet => new IPAddress(address[4..8]).Equals(IPAddress.Loopback),
            Inet6 when address.Length >= Inet6Bytes =>
                new IPAddress(address[8..24]).Equals(IPAddress.Loopback.MapToIPv6()),
            _ => false,
        };
        var port = address[PortOffset..];
        if (!isLoopback || !routes.TryGetValue(BinaryPrimitives.ReadUInt16BigEndian(port), out var route))
        {
            return false;
        }

        BinaryPrimitives.WriteUInt16BigEndian(port, (ushort)route.ChoosePort());
        return true;
    }

    private void Listen(SyncListener listener) =>
        new Thread(() => Serve(listener)) { IsBackground = true, Name = "testbed connects" }.Start();

    private void Serve(SyncListener listener)
    {
        using var owned = listener;
        while (listener.TryTake(Timeout.Infinite, out var call))
        {
            if (call is not null)
            {
                Answer(listener, call);
            }
        }
    }

    /// <summary>
    /// Connects on the caller's behalf. Returns the errno, 0 on success, or null if the kernel should handle the call.
    /// </summary>
    private int? ConnectInPlaceOf(SyncListener listener, WaitingCall call)
    {
        var caller = new Caller(call.Thread);
        var length = Math.Clamp((int)call[Parameter.Count], 0, Inet6Bytes);
        var address = caller.Memory(call[Parameter.Address], stackalloc byte[length]);
        if (address.IsEmpty && (int)call[Parameter.Count] is InetBytes or Inet6Bytes && listener.StillWaits(call))
        {
            _wasDenied = true;
        }

        if (!TryRewrite(address) || caller.ProcessId() is not { } process || process == Environment.ProcessId)
        {
            return null;
        }

        // Check that the call is still pending after duplicating the socket. This proves that the pid was not reused.
        using var socket = Duplicate(process, call.Descriptor);
        if (socket is null || !listener.StillWaits(call) || !IsStream(socket))
        {
            return null;
        }

        return Connect(socket, ref address[0], address.Length) == 0 ? 0 : Linux.LastError;
    }

    /// <summary>Tests access to a child, because Linux never denies a process access to itself.</summary>
    private static bool CanDuplicateFromChild(NodeUser? user)
    {
        IReadOnlyList<string> command = ["/bin/sh", "-c", "echo; read line"];
        command = user?.Command(command) ?? command;
        try
        {
            using var child = Process.Start(new ProcessStartInfo(command[0], command.Skip(1))
            {
                RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
            })!;

            // The child prints a line once it has switched users, and exits when its input is closed.
            using var input = child.StandardInput;
            _ = child.StandardOutput.ReadLine();
            using var copy = Duplicate(child.Id, descriptor: 0);
            return copy is not null;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }

    private static SafeFileHandle? Duplicate(int processId, int descriptor)
    {
        const int PidfdOpen = 434, PidfdGetfd = 438;
        using var process = Owned(Syscall(PidfdOpen, processId, 0, 0));
        return process is null ? null : Owned(Syscall(PidfdGetfd, process.DangerousGetHandle(), descriptor, 0));

        static SafeFileHandle? Owned(nint result) => result < 0 ? null : new(result, ownsHandle: true);
    }

    private static bool IsStream(SafeFileHandle socket)
    {
        const int SocketLevel = 1, TypeOption = 3, Stream = 1;
        var bytes = sizeof(int);
        return GetOption(socket, SocketLevel, TypeOption, out var type, ref bytes) == 0 && type == Stream;
    }

    [DllImport("libc", EntryPoint = "syscall")]
    private static extern nint Syscall(nint call, nint first, nint second, nint third);

    [DllImport("libc", EntryPoint = "getsockopt")]
    private static extern int GetOption(SafeFileHandle socket, int level, int option, out int value, ref int bytes);

    [DllImport("libc", EntryPoint = "connect", SetLastError = true)]
    private static extern int Connect(SafeFileHandle socket, ref byte address, int bytes);
}
