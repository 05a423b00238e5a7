namespace Broker.Cli.Commands.Dev;

/// <summary>
/// The acknowledged writes of one partition in order, each with the result of the latest attempt to read it back.
/// Thread-safe.
/// </summary>
internal sealed class LoadLedger
{
    private readonly Lock _gate = new();
    private readonly List<Write> _writes = [];
    private readonly HashSet<Write> _lost = [];
    private int _checked;

    public (int Acknowledged, int ReadBack, int Lost) Counts
    {
        get
        {
            lock (_gate)
                return (_writes.Count, _checked - _lost.Count, _lost.Count);
        }
    }

    public void Acknowledge(Write write)
    {
        lock (_gate)
            _writes.Add(write);
    }

    public List<Write> Unchecked()
    {
        lock (_gate)
            return _writes[_checked..];
    }

    public List<Write> All()
    {
        lock (_gate)
            return [.. _writes];
    }

    /// <summary>Records a completed read of a range. A write that was missing once stays lost.</summary>
    /// <param name="expected">A nonempty result of <see cref="Unchecked"/> or <see cref="All"/>.</param>
    /// <param name="found">Everything in the log at the offsets of those writes.</param>
    public void Check(List<Write> expected, HashSet<Write> found)
    {
        lock (_gate)
        {
            _lost.UnionWith(expected.Where(write => !found.Contains(write)));
            _checked = Math.Max(_checked, _writes.LastIndexOf(expected[^1]) + 1);
        }
    }

    /// <param name="Sequence">Identifies the record's content.</param>
    public readonly record struct Write(long Offset, long Sequence);
}
