using System.Runtime.InteropServices;
using ELFSharp.ELF;
using Iced.Intel;

namespace SelfTailCalls;

/// <summary>Recognizes code that releases a method's frame and then jumps to its first instruction.</summary>
internal static class Epilogs
{
    public static bool JumpToStart(Machine machine, ArraySegment<byte> method) => machine switch
    {
        Machine.AMD64 => OnX64(method),
        Machine.AArch64 => OnArm64(MemoryMarshal.Cast<byte, uint>(method.AsSpan())),
        _ => throw new InvalidDataException($"cannot decode instructions for {machine}"),
    };

    private static bool OnX64(ArraySegment<byte> method)
    {
        var reader = new ByteArrayCodeReader(method);
        var decoder = Decoder.Create(64, reader);
        bool isReleased = false;
        while (reader.CanReadByte)
        {
            decoder.Decode(out Instruction next);
            if (isReleased && next is { IsJmpShortOrNear: true, NearBranchTarget: 0 })
                return true;
            isReleased = next is { Mnemonic: Mnemonic.Pop } or { Mnemonic: Mnemonic.Add, Op0Register: Register.RSP };
        }

        return false;
    }

    private static bool OnArm64(ReadOnlySpan<uint> method)
    {
        for (int i = 1; i < method.Length; i++)
        {
            // "ldp xN, xM, [sp], #size" or "add sp, sp, #size", and then "b start".
            bool isReleased = (method[i - 1] & 0xffc003e0) == 0xa8c003e0 || (method[i - 1] & 0xff8003ff) == 0x910003ff;
            if (isReleased && method[i] == (0x14000000 | (-i & 0x03ffffff)))
                return true;
        }

        return false;
    }
}
