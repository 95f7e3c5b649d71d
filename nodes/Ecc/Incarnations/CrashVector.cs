using System.Buffers.Binary;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// A crash vector (Michael, Ports, Sharma, Szekeres, DISC 2017). For each node, it stores the highest known incarnation
/// and the last process known to have registered. Every reply carries the incarnations, so that the receiver can
/// discard acks from nodes that have since lost their state. Entries never decrease (invariant E7).
/// </summary>
internal sealed class CrashVector
{
    /// <summary>A nonce that matches no process. It marks an incarnation that several processes have claimed.</summary>
    internal const ulong Several = ulong.MaxValue;

    private readonly byte[] _known;
    private readonly EccProcess[] _processes;
    private readonly bool _isIgnored;
    private bool _anyRestarted;

    internal CrashVector(int nodes, EccMutants planted = EccMutants.None)
    {
        _isIgnored = planted.HasFlag(EccMutants.CrashVectorIgnored);
        _known = new byte[4 * nodes];
        _processes = new EccProcess[nodes];
    }

    /// <summary>Gets the highest known incarnation of a node.</summary>
    internal uint this[int node] => BinaryPrimitives.ReadUInt32LittleEndian(_known.AsSpan(4 * node));

    /// <summary>
    /// Returns true if a newer incarnation of the node is known. The crash vector rule (CV) then requires messages from
    /// the given incarnation to be ignored.
    /// </summary>
    internal bool IsVoid(int node, uint incarnation) => incarnation < this[node] && !_isIgnored;

    /// <summary>
    /// The vector as sent in replies, four bytes per node. It is empty until some node has restarted without its data.
    /// </summary>
    internal ReadOnlyMemory<byte> Wire => _anyRestarted ? _known : default;

    /// <summary>The full vector, four bytes per node, even if all entries are zero.</summary>
    internal ReadOnlyMemory<byte> Known => _known;

    /// <summary>
    /// Returns the node's most recently registered process. That process's incarnation may be lower than the node's
    /// highest known incarnation.
    /// </summary>
    internal EccProcess ProcessOf(int node) => _processes[node];

    /// <summary>The last registered process of every node, serialized for a message.</summary>
    internal byte[] Processes
    {
        get
        {
            var bytes = new byte[EccProcess.Bytes * _processes.Length];
            var writer = new WireWriter(bytes);
            foreach (var process in _processes)
            {
                process.Write(ref writer);
            }

            return bytes;
        }
    }

    /// <summary>Records an incarnation of a node. Returns true if it is higher than the known one.</summary>
    internal bool Hear(int node, uint incarnation)
    {
        if (incarnation <= this[node])
        {
            return false;
        }

        _anyRestarted = true;
        BinaryPrimitives.WriteUInt32LittleEndian(_known.AsSpan(4 * node), incarnation);
        return true;
    }

    /// <summary>
    /// Records a registered process of a node, and returns true if anything changed. If two processes have the same
    /// incarnation, the first is kept.
    /// </summary>
    internal bool Learn(int node, EccProcess process)
    {
        var last = _processes[node];
        var isNew = process.Nonce != 0 && !last.CameAfter(process)
            && (last.Nonce == 0 || process.Since > last.Since || process.Incarnation > last.Incarnation);
        if (isNew)
        {
            _processes[node] = process;
        }

        return Hear(node, process.Incarnation) || isNew;
    }

    /// <summary>
    /// Like <see cref="Learn"/>, but for a second-hand report of a process that may never have completed registration.
    /// If two processes have the same incarnation, either could be the registered one, so neither is accepted.
    /// </summary>
    internal bool Adopt(int node, EccProcess process)
    {
        var last = _processes[node];
        if (last.Nonce is 0 or Several || process.Nonce is 0 || process.Nonce == last.Nonce
            || process.Since != last.Since)
        {
            return Learn(node, process);
        }

        _processes[node] = last with { Nonce = Several,
            Incarnation = Math.Max(last.Incarnation, process.Incarnation) };
        Hear(node, process.Incarnation);
        return true;
    }

    /// <summary>Handles a registration request. Returns true if the vector changed.</summary>
    internal bool Register(int node, in EccRegister register)
    {
        var process = register.Process;
        var last = _processes[node];

        // If this incarnation number is known only from other nodes' reports, assume that a different process owns it,
        // unless the requester has already completed registration with that number.
        var isFree = process.Incarnation > this[node] || (process.Incarnation == this[node]
            && (process.Incarnation == 0 || (register.HasMemory && process.Since == process.Incarnation)));
        return isFree && !last.CameAfter(process) && Learn(node, process);
    }
}
