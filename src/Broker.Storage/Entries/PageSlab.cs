using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Broker.Storage;

/// <summary>
/// A pinned array of eight huge pages, rented out as buffers of whole pages. A disk can write into them, and a socket
/// can send from them, without a copy. Linux only. Thread-safe.
/// </summary>
/// <remarks>
/// A socket keeps references to spliced pages, and a receiver on the same host can keep them for any time. A spliced
/// page is therefore never written again: it is unmapped first, and the kernel supplies a new one at its address.
/// </remarks>
internal sealed class PageSlab
{
    public const int PageBytes = 2 << 20;
    public const int Bytes = Pages * PageBytes;

    private const int Pages = 8;

    /// <summary>The extra page allows for alignment.</summary>
    private const int ArrayBytes = Bytes + PageBytes;

    private static readonly ConditionalWeakTable<byte[], PageSlab> ByArray = [];

    private readonly Lock _gate = new();
    private readonly Page[] _pages = new Page[Pages];
    private readonly byte[] _bytes;
    private readonly int _start;
    private readonly nint _address;

    public PageSlab()
    {
        ArraySegment<byte> pages = AlignedMemory.AllocateHugePages(Pages);
        (_bytes, _start) = (pages.Array!, pages.Offset);
        _address = Marshal.UnsafeAddrOfPinnedArrayElement(_bytes, _start);
        ByArray.Add(_bytes, this);
    }

    /// <summary>Runs before the collector reuses the array, which must not overwrite spliced pages either.</summary>
    ~PageSlab()
    {
        if (_address == 0)
            return;
        ResidentPages.PreferHuge(_address, Bytes, false);
        ResidentPages.TryRelease(_address, Bytes);
        GC.KeepAlive(_bytes);
    }

    /// <summary>The rented buffer in which the bytes lie, or null if they are not in a slab.</summary>
    public static SharedBuffer? OwnerOf(ArraySegment<byte> bytes) =>
        bytes is { Array.Length: ArrayBytes, Count: > 0 } && ByArray.TryGetValue(bytes.Array, out PageSlab? slab)
            ? Volatile.Read(ref slab._pages[slab.PageAt(bytes.Offset)].Owner)
            : null;

    public SharedBuffer? TryRent(int length)
    {
        int count = (length + PageBytes - 1) / PageBytes;
        lock (_gate)
        {
            for (int page = 0, free = 0; page < Pages; page++)
            {
                free = _pages[page].Owner is null && (!_pages[page].IsSpliced || TryUnmap(page)) ? free + 1 : 0;
                if (free < count)
                    continue;
                int first = page - count + 1;
                var buffer = new SharedBuffer(this, _bytes, _start + (first * PageBytes), length, count * PageBytes);
                _pages.AsSpan(first, count).Fill(new Page { Owner = buffer, IsMapped = true, WasUsed = true });
                return buffer;
            }
        }

        return null;
    }

    public void MarkSpliced(int start, int capacity)
    {
        lock (_gate)
        {
            foreach (ref Page page in _pages.AsSpan(PageAt(start), capacity / PageBytes))
                page.IsSpliced = true;
        }
    }

    public void Return(int start, int capacity)
    {
        lock (_gate)
        {
            foreach (ref Page page in _pages.AsSpan(PageAt(start), capacity / PageBytes))
                page.Owner = null;
        }
    }

    /// <summary>Unmaps the pages that were not needed since the previous call. Returns whether none is left.</summary>
    public bool Trim()
    {
        lock (_gate)
        {
            bool isEmpty = true;
            for (int i = 0; i < Pages; i++)
            {
                if (_pages[i] is { Owner: null, IsMapped: true, WasUsed: false })
                    TryUnmap(i);
                _pages[i].WasUsed = false;
                isEmpty &= !_pages[i].IsMapped;
            }

            return isEmpty;
        }
    }

    private int PageAt(int offset) => (offset - _start) / PageBytes;

    /// <summary>Fails if the process has locked its memory. A spliced page then stays out of use.</summary>
    private bool TryUnmap(int page)
    {
        if (!ResidentPages.TryRelease(_address + (page * PageBytes), PageBytes))
            return false;
        _pages[page] = default;
        return true;
    }

    private struct Page
    {
        public SharedBuffer? Owner;
        public bool IsMapped;
        public bool IsSpliced;
        public bool WasUsed;
    }
}
