using Testbed.Erasure;

namespace Testbed.Client;

/// <summary>
/// Warms up the erasure codec by encoding and decoding a value with each data element count that may be used while
/// nodes are down. Each matrix shape has its own SIMD loop, which takes milliseconds to JIT-compile, and a healthy
/// cluster uses only a few of them.
/// </summary>
internal static class CodecWarmUp
{
    private const int DefaultValueBytes = 1024;

    /// <summary>Warms up the codec. Does nothing if the client does not use erasure coding.</summary>
    public static void Run(KvClientOptions options)
    {
        var nodes = options.Nodes.Count;
        var value = new byte[options.MaxValueBytes ?? DefaultValueBytes];
        var narrowest = Math.Max(1, options.DataElements - (nodes - options.DataElements));
        for (var width = narrowest; width <= options.DataElements; width++)
        {
            Run(new ReedSolomon(nodes, width, Kernel.Named(options.CodecKernel)), value);
        }
    }

    private static void Run(ReedSolomon code, byte[] value)
    {
        var width = code.DataElements;
        var element = new byte[code.ElementBytes(value.Length)];
        var elements = Enumerable.Repeat<ReadOnlyMemory<byte>>(element, width).ToArray();
        code.EncodeParity(value, new byte[(code.Elements - width) * element.Length], element.Length);
        for (var first = 0; first < code.Elements; first++)
        {
            code.EncodeElement(value, first, element);
            byte[] indices = [.. Enumerable.Range(first, width).Select(index => (byte)(index % code.Elements))];
            code.Decode(indices, elements, value);
        }
    }
}
