using System.Buffers.Binary;
using ELFSharp.ELF;
using ELFSharp.ELF.Sections;

namespace SelfTailCalls;

/// <summary>The managed methods of an executable. The unwind index delimits them, so it needs no symbols.</summary>
internal sealed record ManagedCode(Machine Machine, IReadOnlyList<Method> Methods)
{
    public static ManagedCode Read(string path)
    {
        if (ELFReader.CheckELFType(path) != Class.Bit64)
            throw new InvalidDataException("not a 64-bit ELF file");

        using ELF<ulong> file = ELFReader.Load<ulong>(path);
        Section<ulong> section = SectionOf(file, "__managedcode");
        (byte[] code, long address) = (section.GetContents(), (long)section.LoadAddress);
        int[] starts =
        [
            .. FunctionsIn(SectionOf(file, ".eh_frame_hdr"))
                .Where(start => start >= address && start < address + code.Length)
                .Select(start => (int)(start - address)),
        ];
        if (starts.Length == 0)
            throw new InvalidDataException("the unwind index lists no managed method");

        IEnumerable<Method> methods = starts.Zip(
            starts.Skip(1).Append(code.Length),
            (start, end) => new Method(address + start, new ArraySegment<byte>(code, start, end - start)));
        return new(file.Machine, [.. methods]);
    }

    private static Section<ulong> SectionOf(ELF<ulong> file, string name) =>
        file.TryGetSection(name, out Section<ulong> section)
            ? section
            : throw new InvalidDataException($"no section {name}");

    /// <summary>The start addresses in ascending order.</summary>
    private static IEnumerable<long> FunctionsIn(Section<ulong> index)
    {
        // The version and three encodings, a pointer, a count, and then pairs of offsets from the section's start.
        byte[] table = index.GetContents();
        if (table is not [1, 0x1b, 0x03, 0x3b, ..])
            throw new InvalidDataException("the unwind index has an unknown encoding");
        return Enumerable.Range(0, At(8)).Select(entry => (long)index.LoadAddress + At(12 + (8 * entry)));

        int At(int position) => BinaryPrimitives.ReadInt32LittleEndian(table.AsSpan(position));
    }
}

internal readonly record struct Method(long Address, ArraySegment<byte> Body);
