using System.Runtime.InteropServices;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// A seccomp filter that blocks selected system calls of a process and its descendants until a listener responds; see
/// seccomp_unotify(2). It needs no privileges, and also works on statically linked programs.
/// </summary>
internal static class SyncFilter
{
    /// <summary>SECCOMP_SET_MODE_FILTER.</summary>
    public const int SetFilter = 1;

    // SPEC_ALLOW | NEW_LISTENER. Without SPEC_ALLOW, older kernels enable slow Spectre mitigations.
    private const int ListenerFlags = 4 | 8;

    // Available since Linux 5.19. Stops signals from interrupting a call once the listener has received it.
    private const int WaitKillable = 32;

    private const int X32Bit = 0x40000000;

    // Classic BPF opcodes.
    private const ushort Load = 0x20;
    private const ushort Subtract = 0x14;
    private const ushort IfEqual = 0x15;
    private const ushort IfAtLeast = 0x35;
    private const ushort IfAnyBit = 0x45;
    private const ushort Return = 0x06;

    // Offsets in struct seccomp_data.
    private const uint NumberField = 0;
    private const uint ArchitectureField = 4;
    private const uint InstructionPointerField = 8;
    private const uint ArgumentsField = 16;

    private static readonly FilterStep Allow = Step(Return, 0x7FFF0000);
    private static readonly FilterStep Notify = Step(Return, 0x7FC00000);

    private static readonly Dictionary<int, WatchedCall> CallsByNumber =
        WatchedCall.SyncsAndChanges.Append(WatchedCall.Connect)
            .Where(call => call.Number is not null).ToDictionary(call => call.Number!.Value);

    private static readonly Lazy<string?> Probed = new(Probe);

    /// <summary>The reason why the filter is unavailable on this machine, or null if it is available.</summary>
    public static string? Refusal => Probed.Value;

    public static int Flags => ListenerFlags | (Environment.OSVersion.Version >= new Version(5, 19) ? WaitKillable : 0);

    private static int SeccompCall => Linux.IsArm ? 277 : 317;

    private static uint OwnArchitecture => Linux.IsArm ? 0xC00000B7 : 0xC000003E;

    public static FilterStep[] Program(IEnumerable<WatchedCall> calls)
    {
        List<FilterStep> steps =
        [
            Step(Load, ArchitectureField), Step(IfEqual, OwnArchitecture, then: 1), Notify,
            Step(Load, NumberField), Step(IfAnyBit, X32Bit, otherwise: 1), Notify,
        ];
        foreach (var call in calls.Where(call => call.Number is not null))
        {
            FilterStep[] matched = call.Kind == CallKind.Map ? [.. AllowOwnMappings(), .. Decide(call)] : Decide(call);
            steps.AddRange([Step(IfEqual, (uint)call.Number!, otherwise: matched.Length), .. matched]);
        }

        return [.. steps, Allow];
    }

    public static WatchedCall Find(uint architecture, int number) =>
        architecture == OwnArchitecture && CallsByNumber.TryGetValue(number, out var call) ? call : WatchedCall.Foreign;

    /// <summary>
    /// Applies the filter to the processes that <paramref name="start"/> starts. Filters are per thread and inherited
    /// by children, so the callback runs on a temporary thread. Throws <see cref="IOException"/> on failure.
    /// </summary>
    /// <param name="listen">A callback that takes ownership of the listener. It runs concurrently with <c>start</c>,
    /// because starting a process may itself make intercepted system calls.</param>
    public static T Around<T>(IEnumerable<WatchedCall> calls, Action<SyncListener> listen, Func<T> start)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var installed = new ManualResetEventSlim();
        SyncListener? listener = null;
        var thread = new Thread(() =>
        {
            try
            {
                listener = Install(Program(calls));
                installed.Set();
                done.SetResult(start());
            }
            catch (Exception e)
            {
                done.SetException(e);
                installed.Set();
            }
        });
        thread.Start();
        installed.Wait();
        if (listener is not null)
        {
            listen(listener);
        }

        // Join the thread instead of waiting on the task. Waking a waiter could spawn a thread pool worker, which would
        // inherit the filter.
        thread.Join();
        return done.Task.GetAwaiter().GetResult();
    }

    private static FilterStep Step(ushort code, uint operand, int then = 0, int otherwise = 0) =>
        new(code, (byte)then, (byte)otherwise, operand);

    private static FilterStep[] Decide(WatchedCall call)
    {
        return call switch
        {
            { AnyFlag: { } flags } => NotifyIf(Parameter.Flags, IfAnyBit, flags),
            { OnlyRequest: { } request } => NotifyIf(Parameter.Request, IfEqual, request),
            _ => [Notify],
        };

        FilterStep[] NotifyIf(Parameter parameter, ushort test, uint operand) =>
        [
            Step(Load, ArgumentsField + (uint)(sizeof(long) * call.IndexOf(parameter))),
            Step(test, operand, otherwise: 1), Notify, Allow,
        ];
    }

    /// <summary>
    /// Exempts the harness's own <c>mmap</c> calls. The JIT compiler maps shared memory under a lock that the listener
    /// may need, so blocking there could deadlock. The calls are recognized by the address of <c>mmap</c>, which is
    /// randomized per program.
    /// </summary>
    private static FilterStep[] AllowOwnMappings()
    {
        const uint FunctionBytes = 512;
        long address = NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "mmap");
        return
        [
            Step(Load, InstructionPointerField + sizeof(uint)), Step(IfEqual, (uint)(address >> 32), otherwise: 4),
            Step(Load, InstructionPointerField), Step(Subtract, (uint)address), Step(IfAtLeast, FunctionBytes, then: 1),
            Allow,
        ];
    }

    private static SyncListener Install(FilterStep[] steps)
    {
        const int NoNewPrivileges = 38;
        var pinned = GC.AllocateArray<FilterStep>(steps.Length, pinned: true);
        steps.CopyTo(pinned, 0);
        var program = new FilterProgram(pinned.Length, Marshal.UnsafeAddrOfPinnedArrayElement(pinned, 0));

        // An unprivileged process must set no_new_privs before it can install a filter.
        var listener = Seccomp(SeccompCall, SetFilter, Flags, program);
        if (listener < 0 && Linux.LastError == Linux.NoAccess && Prctl(NoNewPrivileges, 1, 0, 0, 0) == 0)
        {
            listener = Seccomp(SeccompCall, SetFilter, Flags, program);
        }

        GC.KeepAlive(pinned);
        return listener >= 0 ? new SyncListener((int)listener) : throw Linux.Failure("seccomp");
    }

    private static string? Probe()
    {
        if (!OperatingSystem.IsLinux() || Environment.OSVersion.Version < new Version(5, 8)
            || RuntimeInformation.ProcessArchitecture is not (Architecture.X64 or Architecture.Arm64))
        {
            return "intercepting syncs requires Linux 5.8 or later on x64 or arm64";
        }

        try
        {
            _ = Around(WatchedCall.Syncs, listener => listener.Dispose(), () => 0);
            return null;
        }
        catch (IOException e)
        {
            return $"cannot intercept syncs ({e.Message}): a sandbox blocks seccomp or already has a seccomp listener, "
                + "as WSL2 with mirrored networking does";
        }
    }

    [DllImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static extern nint Seccomp(nint call, nint operation, nint flags, in FilterProgram program);

    [DllImport("libc", EntryPoint = "prctl", SetLastError = true)]
    private static extern int Prctl(int option, nint value, nint unused3, nint unused4, nint unused5);
}
