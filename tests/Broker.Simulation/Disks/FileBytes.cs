namespace Broker.Simulation.Disks;

/// <summary>The contents of a file. Zeros at its end take no memory, so preallocated files are cheap.</summary>
internal sealed class FileBytes
{
    /// <summary>Can be shorter or longer than the file. Beyond the file's end, it holds zeros.</summary>
    private byte[] _stored = [];

    public int Length { get; private set; }

    /// <summary>Allocates the zeros too.</summary>
    public Span<byte> Span
    {
        get
        {
            Reserve(Length);
            return _stored.AsSpan(0, Length);
        }
    }

    public static FileBytes Of(ReadOnlySpan<byte> bytes) =>
        new() { _stored = WithoutPadding(bytes).ToArray(), Length = bytes.Length };

    public FileBytes Copy() => new() { _stored = WithoutPadding(_stored).ToArray(), Length = Length };

    public bool Matches(FileBytes other) =>
        Length == other.Length && WithoutPadding(_stored).SequenceEqual(WithoutPadding(other._stored));

    /// <summary>Fills the span, with zeros beyond the end of the file.</summary>
    public void Read(Span<byte> into, int position)
    {
        Span<byte> stored = StoredPart(position, into.Length);
        stored.CopyTo(into);
        into[stored.Length..].Clear();
    }

    public void Write(FileBytes source, int start, int count, int position)
    {
        Span<byte> stored = source.StoredPart(start, count);
        if (!stored.IsEmpty)
            Reserve(position + stored.Length);
        source.Read(StoredPart(position, count), start);
        Length = Math.Max(Length, position + count);
    }

    public void Resize(int length)
    {
        if (length < Length)
            StoredPart(length, Length - length).Clear();
        Length = length;
    }

    private static ReadOnlySpan<byte> WithoutPadding(ReadOnlySpan<byte> bytes) =>
        bytes[..(bytes.LastIndexOfAnyExcept((byte)0) + 1)];

    private Span<byte> StoredPart(int position, int count) =>
        position < _stored.Length ? _stored.AsSpan(position, Math.Min(count, _stored.Length - position)) : [];

    private void Reserve(int length)
    {
        if (length > _stored.Length)
            Array.Resize(ref _stored, Math.Max(length, _stored.Length * 2));
    }
}
