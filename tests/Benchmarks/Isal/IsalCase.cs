using Testbed.Benchmarks.Support;
using Testbed.Erasure;

namespace Testbed.Benchmarks.Isal;

/// <summary>What is computed.</summary>
internal enum IsalTask
{
    /// <summary>All parity blocks from the data blocks.</summary>
    Encode,

    /// <summary>
    /// Data block 0 from the other data blocks and the first parity block: our code's XOR.
    /// </summary>
    RebuildOne,

    /// <summary>Data block 0 with the last parity block instead: any coefficients.</summary>
    RebuildOneAny,

    /// <summary>As many data blocks as there are parity blocks.</summary>
    RebuildMax,
}

/// <summary>
/// One task on the same buffers for our codec and ISA-L, with the same matrix: ISA-L's speed does not depend
/// on its coefficients.
/// </summary>
internal sealed class IsalCase
{
    private const int Alignment = 64;

    private readonly int _columns;
    private readonly int _rows;
    private readonly int _blockBytes;
    private readonly bool _isEncode;
    private readonly ReedSolomon _code;
    private readonly RebuildPlan _rebuild;

    // What is read, one block behind the other from the beginning of a cache line on, as clients have a
    // value; then in the same way what is written.
    private readonly byte[] _arena;
    private readonly int _read;
    private readonly int _written;
    private readonly ReadOnlyMemory<byte>[] _inputs;
    private readonly Memory<byte>[] _outputs;
    private readonly byte[] _tables;
    private readonly nint[] _inputAddresses;
    private readonly nint[] _outputAddresses;

    public IsalCase(int dataBlocks, int parityBlocks, int blockBytes, IsalTask task, Kernel? kernel = null)
    {
        (_columns, _blockBytes, _isEncode) = (dataBlocks, blockBytes, task == IsalTask.Encode);
        _code = new ReedSolomon(dataBlocks + parityBlocks, dataBlocks, kernel);
        var blocks = new Memory<byte>[dataBlocks + parityBlocks];
        for (var i = 0; i < blocks.Length; i++)
        {
            blocks[i] = new byte[blockBytes];
        }

        _code.EncodeAll(BenchmarkData.Bytes(dataBlocks * blockBytes), blocks);
        var lost = task switch
        {
            IsalTask.Encode => 0,
            IsalTask.RebuildMax => Math.Min(dataBlocks, parityBlocks),
            _ => 1,
        };
        byte[] wanted = _isEncode
            ? [.. Enumerable.Range(dataBlocks, parityBlocks).Select(i => (byte)i)]
            : [.. Enumerable.Range(0, lost).Select(i => (byte)i)];
        var firstParity = task == IsalTask.RebuildOneAny ? dataBlocks + parityBlocks - 1 : dataBlocks;
        byte[] indices = [.. Enumerable.Range(lost, dataBlocks - lost).Select(i => (byte)i),
            .. Enumerable.Range(firstParity, lost).Select(i => (byte)i)];
        _rows = wanted.Length;
        Expected = [.. wanted.Select(i => blocks[i].ToArray())];

        _arena = GC.AllocateArray<byte>(((_columns + _rows) * blockBytes) + (2 * Alignment), pinned: true);
        _read = NextLine(0);
        _written = NextLine(_read + (_columns * blockBytes));
        _inputs = [.. Enumerable.Range(0, _columns).Select(i => (ReadOnlyMemory<byte>)Block(_read, i))];
        _outputs = [.. Enumerable.Range(0, _rows).Select(i => Block(_written, i))];
        for (var i = 0; i < indices.Length; i++)
        {
            blocks[indices[i]].CopyTo(Block(_read, i));
        }

        _rebuild = _code.PlanRebuild(indices, wanted);
        var rows = CodingMatrix.Recovery(_code.Generator, indices, wanted);
        _tables = IsalLibrary.Tables(rows.ToArray(), dataBlocks);
        _inputAddresses = Addresses(_read, _columns);
        _outputAddresses = Addresses(_written, _rows);
    }

    /// <summary>Bytes read by a call.</summary>
    public long InputBytes => (long)_columns * _blockBytes;

    /// <summary>The outputs as they are now.</summary>
    public byte[][] Outputs => [.. _outputs.Select(output => output.ToArray())];

    /// <summary>What the outputs should be.</summary>
    public byte[][] Expected { get; }

    private ReadOnlySpan<byte> Read => new(_arena, _read, _columns * _blockBytes);

    private Span<byte> Written => new(_arena, _written, _rows * _blockBytes);

    /// <summary>Our codec, given each block apart or all that lie behind each other at once.</summary>
    public Action Ours(bool isApart) => (_isEncode, isApart) switch
    {
        (true, false) => Encode,
        (true, true) => EncodeApart,
        (false, false) => Rebuild,
        (false, true) => RebuildApart,
    };

    /// <summary>ISA-L.</summary>
    public void Theirs() => IsalLibrary.EncodeData(_blockBytes, _columns, _rows,
        IsalLibrary.Address(_tables), IsalLibrary.Address(_inputAddresses),
        IsalLibrary.Address(_outputAddresses));

    /// <summary>Overwrites the outputs.</summary>
    public void Clear() => Written.Fill(0xEE);

    private void Encode() => _code.EncodeParity(Read, Written, _blockBytes);

    private void EncodeApart() => _code.EncodeParity(Read, _outputs);

    private void Rebuild() => _rebuild.Run(Read, Written, _blockBytes);

    private void RebuildApart() => _rebuild.Run(_inputs, _outputs);

    private Memory<byte> Block(int begin, int index) =>
        _arena.AsMemory(begin + (index * _blockBytes), _blockBytes);

    private int NextLine(int offset) =>
        offset + (int)(-(IsalLibrary.Address(_arena) + offset) & (Alignment - 1));

    private nint[] Addresses(int begin, int count)
    {
        var addresses = GC.AllocateArray<nint>(count, pinned: true);
        for (var i = 0; i < count; i++)
        {
            addresses[i] = IsalLibrary.Address(_arena, begin + (i * _blockBytes));
        }

        return addresses;
    }
}
