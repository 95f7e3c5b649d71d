using System.Runtime.InteropServices;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Docker;

/// <summary>
/// Generates the entry point for a container whose syncs are intercepted. The launcher installs the
/// <see cref="SyncFilter"/>, sends the listener descriptor to the harness, and execs the program named in its
/// arguments. This keeps the engine's own seccomp filter in force and needs no library or shell in the image. The
/// launcher is a static executable whose only code is a loop over a table of system calls.
/// </summary>
internal static class SyncLauncher
{
    private const long Base = 0x400000;
    private const int CodeOffset = 120;
    private const int TableOffset = 0x100;
    private const int RowBytes = 40;

    // Each row holds a system call number, three arguments and a mask. The mask is -1 if the last two arguments are
    // offsets from the stack pointer.
    private static readonly byte[] X64Loop =
    [
        0xBB, 0x00, 0x01, 0x40, 0x00, //       mov ebx, table
        0x48, 0x8B, 0x03, //             next: mov rax, [rbx]
        0x48, 0x8B, 0x7B, 0x08, //             mov rdi, [rbx + 8]
        0x48, 0x8B, 0x73, 0x20, //             mov rsi, [rbx + 32]
        0x48, 0x21, 0xE6, //                   and rsi, rsp
        0x48, 0x89, 0xF2, //                   mov rdx, rsi
        0x48, 0x03, 0x73, 0x10, //             add rsi, [rbx + 16]
        0x48, 0x03, 0x53, 0x18, //             add rdx, [rbx + 24]
        0x48, 0x83, 0xC3, 0x28, //             add rbx, 40
        0x0F, 0x05, //                         syscall
        0xEB, 0xDF, //                         jmp next
    ];

    private static readonly uint[] Arm64Loop =
    [
        0xD2A00813, //       mov x19, base
        0x91040273, //       add x19, x19, table - base
        0xA9400268, // next: ldp x8, x0, [x19]
        0xA9410A61, //       ldp x1, x2, [x19, 16]
        0xF9401263, //       ldr x3, [x19, 32]
        0x9100A273, //       add x19, x19, 40
        0x910003E4, //       mov x4, sp
        0x8A040063, //       and x3, x3, x4
        0x8B030021, //       add x1, x1, x3
        0x8B030042, //       add x2, x2, x3
        0xD4000001, //       svc 0
        0x17FFFFF7, //       b next
    ];

    /// <param name="socket">The path of the harness's socket inside the container.</param>
    /// <param name="programs">The paths to try in order, as in a shell's PATH search.</param>
    /// <param name="words">The number of launcher arguments: the program's name plus its arguments.</param>
    /// <param name="isArm">True to generate arm64 code, false for x64.</param>
    public static byte[] Make(FilterStep[] filter, string socket, IReadOnlyList<string> programs, int words, bool isArm)
    {
        // A container starts with descriptors 0 to 2 open, so the next two are 3 and 4.
        const int Connection = 3, Listener = 4;
        const int Unix = 1, Stream = 1, SocketLevel = 1, Rights = 1, OtherRows = 6;
        var dataOffset = TableOffset + (RowBytes * (OtherRows + programs.Count));
        var data = new List<byte>();
        var program = Put(Structures(new FilterProgram(filter.Length, Put(Structures<FilterStep>(filter)))));
        byte[] address = [Unix, 0, .. Linux.Text(socket)];
        var failure = Linux.Text($"{Path.GetFileName(programs[0])} is not in the image, or cannot be run\n");

        // A descriptor can be sent only along with data; any byte will do.
        var vector = Put(Structures(new IoVector(Base, Length: 1)));
        var passed = Put(Structures(new PassedDescriptor(Bytes: 20, SocketLevel, Rights, Listener)));
        var message = Put(Structures(MessageHeader.Of(vector, passed)));
        long[][] table =
        [
            [isArm ? 198 : 41, Unix, Stream | Linux.CloseOnExec, 0, 0], // socket
            [isArm ? 203 : 42, Connection, Put(address), address.Length, 0], // connect
            [isArm ? 277 : 317, SyncFilter.SetFilter, SyncFilter.Flags, program, 0], // seccomp
            [isArm ? 211 : 46, Connection, message, 0, 0], // sendmsg

            // execve. The stack holds argc, the launcher's name, its arguments, a null, and the environment.
            .. programs.Select(path => new long[] { isArm ? 221 : 59, Put(Linux.Text(path)), 16, 8 * (words + 3), -1 }),
            [isArm ? 64 : 1, 2, Put(failure), failure.Length - 1, 0], // write
            [isArm ? 93 : 60, 127, 0, 0, 0], // exit
        ];
        var length = dataOffset + data.Count;
        byte[] head =
        [
            // The Elf64_Ehdr, and one Elf64_Phdr that maps the whole file as readable and executable.
            0x7F, .. "ELF"u8, 2, 1, 1, .. new byte[9], 2, 0, (byte)(isArm ? 183 : 62), 0, 1, 0, 0, 0,
            .. Bytes(Base + CodeOffset, 64, 0), 0, 0, 0, 0, 64, 0, 56, 0, 1, 0, .. new byte[6],
            .. Bytes(1 | (5L << 32), 0, Base, Base, length, length, 0x10000),
            .. isArm ? MemoryMarshal.AsBytes(Arm64Loop.AsSpan()) : X64Loop,
        ];
        return [.. head, .. new byte[TableOffset - head.Length], .. table.SelectMany(row => Bytes(row)), .. data];

        long Put(byte[] bytes)
        {
            data.AddRange(new byte[-data.Count & 7]);
            data.AddRange(bytes);
            return Base + dataOffset + data.Count - bytes.Length;
        }
    }

    private static byte[] Bytes(params ReadOnlySpan<long> words) => Structures(words);

    private static byte[] Structures<T>(params ReadOnlySpan<T> values)
        where T : struct => MemoryMarshal.AsBytes(values).ToArray();
}
