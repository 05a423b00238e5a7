namespace Broker.Simulation.Disks;

/// <summary>
/// A file's bytes as everybody sees them, and as they survive. Between two flushes every change is remembered, so that
/// a crash can keep any part of them: any subset of the 512-byte sectors of each write, a cut or not.
/// </summary>
internal sealed class Inode
{
    public const int Sector = 512;
    private const int Page = 4096;

    private readonly List<Change> _changes = [];
    private FileBytes _bytes = new();
    private FileBytes _durable = new();

    /// <summary>
    /// What stood behind the end before it was cut, if the cut is not durable yet though the data is.
    /// </summary>
    private byte[] _ghost = [];

    /// <summary>The last one.</summary>
    private Decay? _decay;

    public int Length => _bytes.Length;

    public bool IsDecayed => _decay is { IsSeen: true };

    public bool IsDirty => _changes.Count > 0 || _ghost.Length > 0;

    /// <summary>A full disk cut a write short, and its remains have not been durably truncated.</summary>
    public bool HasShortWrite { get; set; }

    public ReadOnlySpan<byte> Bytes => _bytes.Span;

    /// <summary>What survives for certain.</summary>
    public ReadOnlySpan<byte> DurableBytes => _durable.Span;

    /// <summary>A flushed file with the contents that survive for certain.</summary>
    public Inode CopyDurable() => new() { _bytes = _durable.Copy(), _durable = _durable.Copy() };

    /// <summary>A flushed file with the contents that readers see now.</summary>
    public Inode CopyPresent() => new() { _bytes = _bytes.Copy(), _durable = _bytes.Copy() };

    /// <summary>Whoever reads this part reads a decayed bit, and nobody has before.</summary>
    public bool MeetsDecay(long position, int count)
    {
        if (_decay is not { IsSeen: true, IsMet: false } decay || !decay.IsWithin(position, position + count))
            return false;

        return decay.IsMet = true;
    }

    public int Read(Span<byte> into, long position)
    {
        if (position >= Length)
            return 0;
        int count = (int)Math.Min(into.Length, Length - position);
        _bytes.Read(into[..count], (int)position);
        return count;
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        if (bytes.Length == 0)
            return;
        var written = FileBytes.Of(bytes);
        _changes.Add(new Change(position, written));
        Apply(written, 0, written.Length, position);
    }

    public void SetLength(long length)
    {
        _changes.Add(new Change(length, null));
        Resize((int)length);
    }

    /// <summary>fdatasync: the bytes and the length survive, but a cut may still come undone.</summary>
    public void Flush()
    {
        if (_durable.Length > Length)
        {
            _ghost = DurableBytes.ToArray();
            _decay?.IsBehindCut = _decay.IsDurable;
        }

        Settle();
    }

    /// <summary>fsync: all of it survives.</summary>
    public void FlushWithMetadata()
    {
        HasShortWrite &= !_changes.Exists(change => change.Bytes is null);
        _ghost = [];
        _decay?.IsBehindCut = false;
        Settle();
    }

    /// <summary>
    /// A flush that failed (lesson 27): the kernel calls the pages clean and never writes them. Readers go on seeing
    /// what was written, or what stood there before, page by page. A cut is in the file system's journal and stays.
    /// </summary>
    /// <param name="luck">Null: everybody reads what stood there before.</param>
    public void FailFlush(Random? luck)
    {
        double dropped = luck?.Next(3) switch { 0 => 0.0, 2 => 0.5, _ => 1.0 };
        var pages = new SortedSet<long>();
        foreach (Change change in _changes.Where(change => change.Bytes is not null))
        {
            for (long at = change.Position / Page; at * Page < change.Position + change.Bytes!.Length; at++)
                pages.Add(at);
        }

        foreach (long page in pages)
        {
            if (luck is null || luck.NextDouble() < dropped)
                ReadAnew((int)(page * Page));
        }

        _changes.RemoveAll(change => change.Bytes is not null);
    }

    /// <summary>What is left after the power failed.</summary>
    /// <param name="luck">Null: what survives for certain, and nothing else.</param>
    /// <returns>Whether the file is torn: it has neither its flushed nor its written contents, or is empty.</returns>
    public bool Crash(Random? luck)
    {
        FileBytes written = _bytes;
        _bytes = _durable.Copy();
        _decay?.IsSeen = _decay.IsDurable;
        if (luck is not null)
            KeepSome(written.Length, luck);
        bool isTorn = Length == 0 || !(_bytes.Matches(written) || _bytes.Matches(_durable));
        _changes.Clear();
        _ghost = [];
        _durable = _bytes.Copy();
        _decay?.IsDurable = _decay.IsSeen;
        _decay?.IsBehindCut = false;
        return isTorn;
    }

    private void KeepSome(int seenLength, Random random)
    {
        if (_ghost.Length > Length && random.Next(2) == 0)
        {
            _bytes = FileBytes.Of([.. DurableBytes, .. _ghost.AsSpan(_durable.Length)]);
            _decay?.IsSeen |= _decay.IsBehindCut && _decay.IsWithin(_durable.Length, Length);
        }

        double kept = random.Next(4) switch { 0 => 0.0, 1 => 1.0, _ => random.NextDouble() };
        foreach (Change change in _changes)
        {
            if (change.Bytes is { } bytes)
                KeepSome(bytes, change.Position, kept, random);
            else if (random.Next(2) == 0)
                Resize((int)change.Position);
        }

        // The length may have been written before the bytes: then they read as zeros.
        if (_changes.Count > 0 && seenLength > Length && random.Next(4) == 0)
            Resize(seenLength);
    }

    /// <summary>Decay: it is there for readers at once, and for good.</summary>
    public void FlipBit(long position, int bit)
    {
        _bytes.Span[(int)position] ^= (byte)(1 << bit);
        if (position < _durable.Length)
            _durable.Span[(int)position] ^= (byte)(1 << bit);
        _decay = new Decay(position) { IsDurable = position < _durable.Length };
    }

    /// <summary>What stood behind this length is lost, on the medium and for every reader.</summary>
    public void CutOff(int length)
    {
        _changes.Clear();
        _ghost = [];
        _bytes = FileBytes.Of(Bytes[..length]);
        _durable = _bytes.Copy();
        _decay = _decay?.IsWithin(0, length) == true ? _decay : null;
    }

    private void ReadAnew(int position)
    {
        int end = Math.Min(position + Page, Length);
        if (end <= position)
            return;
        _bytes.Write(_durable, position, end - position, position);
        if (_decay?.IsWithin(position, end) == true)
            _decay.IsSeen = _decay.IsDurable;
    }

    private void KeepSome(FileBytes bytes, long position, double kept, Random random)
    {
        for (int at = 0; at < bytes.Length;)
        {
            int count = (int)Math.Min(Sector - ((position + at) % Sector), bytes.Length - at);
            if (random.NextDouble() < kept)
                Apply(bytes, at, count, position + at);
            at += count;
        }
    }

    // Only what changed is written: what a failed flush has forgotten stays forgotten.
    private void Settle()
    {
        foreach (Change change in _changes)
        {
            int end = (int)change.Position + (change.Bytes?.Length ?? 0);
            if (change.Bytes is null || end > _durable.Length)
                ResizeDurable(end);
            if (change.Bytes is not { } bytes)
                continue;
            _durable.Write(bytes, 0, bytes.Length, (int)change.Position);
            _decay?.IsDurable &= !_decay.IsWithin(change.Position, end);
        }

        _changes.Clear();
    }

    private void ResizeDurable(int length)
    {
        _durable.Resize(length);
        _decay?.IsDurable &= _decay.IsWithin(0, length);
    }

    private void Apply(FileBytes source, int start, int count, long position)
    {
        int end = (int)position + count;
        if (end > Length)
            Resize(end);
        _bytes.Write(source, start, count, (int)position);
        _decay?.IsSeen &= !_decay.IsWithin(position, end);
    }

    private void Resize(int length)
    {
        _bytes.Resize(length);
        _decay?.IsSeen &= _decay.IsWithin(0, length);
    }

    /// <param name="Bytes">Null for a change of length to Position.</param>
    private readonly record struct Change(long Position, FileBytes? Bytes);
}
