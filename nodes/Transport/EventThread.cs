using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Testbed.Transport;

/// <summary>
/// Lets the thread that sees a socket's event go on with whoever waits for it. To wake a worker of the pool
/// for that takes longer than a node needs to answer, and a load generator would count it as the store's.
/// </summary>
/// <remarks>
/// .NET offers this in public only for all sockets of a process, and the harness has others, whose readers
/// may block. So the socket's own switch is set, which is internal; a test says if it is gone.
/// </remarks>
internal static class EventThread
{
    /// <summary>From now on. Who reads or writes the socket must never wait for another socket.</summary>
    public static void Serves(Socket socket)
    {
        try
        {
            PreferInlineCompletions(socket, true);
        }
        catch (MissingMethodException)
        {
            // A runtime without it, as on Windows: workers do it.
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_PreferInlineCompletions")]
    private static extern void PreferInlineCompletions(Socket socket, bool value);
}
