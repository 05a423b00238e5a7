using System.Numerics;

namespace Broker.Client.Handling;

/// <summary>
/// Notices that most records fail although some succeed, as when a handler needs its database only for most of them.
/// It sees each record's first failure, and every success. Not thread-safe.
/// </summary>
internal struct RecentRecords
{
    /// <summary>One bit for each, of which the lowest is the latest. A failure is 1.</summary>
    private ushort _outcomes;

    public long Failures { get; private set; }

    public long Successes { get; private set; }

    /// <summary>True from many failures until eight successes in a row, or until a failed record succeeds.</summary>
    public bool MostFail { get; private set; }

    public void Failed()
    {
        (_outcomes, Failures) = ((ushort)((_outcomes << 1) | 1), Failures + 1);
        MostFail |= FailuresOfLast(5) == 5 || FailuresOfLast(8) >= 6 || FailuresOfLast(16) >= 10;
    }

    public void Succeeded(bool hadFailed)
    {
        (_outcomes, Successes) = ((ushort)(_outcomes << 1), Successes + 1);
        if (hadFailed || FailuresOfLast(8) == 0)
            (_outcomes, MostFail) = (0, false);
    }

    private readonly int FailuresOfLast(int count) => BitOperations.PopCount(_outcomes & ((1u << count) - 1));
}
