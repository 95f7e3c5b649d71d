using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Testbed.Transport;

/// <summary>
/// Runs a socket's continuations inline on the socket event thread. Waking a thread pool worker takes longer than a
/// node takes to respond, and a load generator would attribute that delay to the store.
/// </summary>
/// <remarks>The public .NET setting applies to all sockets in a process, and the harness has other sockets whose
/// readers may block. This class therefore sets an internal per-socket property. A test fails if .NET removes
/// it.</remarks>
internal static class EventThread
{
    /// <summary>
    /// Enables or disables inline completions. The socket's readers and writers must never block while they are on.
    /// </summary>
    public static void Serves(Socket socket, bool isInline = true)
    {
        try
        {
            PreferInlineCompletions(socket, isInline);
        }
        catch (MissingMethodException)
        {
            // The property does not exist on some platforms, such as Windows. The thread pool runs completions there.
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_PreferInlineCompletions")]
    private static extern void PreferInlineCompletions(Socket socket, bool value);
}
