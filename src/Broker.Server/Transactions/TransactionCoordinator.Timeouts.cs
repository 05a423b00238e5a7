using Broker.Server.Coordination;
using Broker.Server.Security;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Rules;

namespace Broker.Server.Transactions;

// The timers that abort open transactions.
internal sealed partial class TransactionCoordinator
{
    /// <summary>Zero or less from a timeout until its abort is written; the maximum if nothing is open.</summary>
    public TimeSpan UntilTimeout()
    {
        lock (_gate)
        {
            return _table.All.Any(state => _underway.Contains(state.Id) && !_open.ContainsKey(state.Id)
                && state.Status == TransactionStatus.Ongoing)
                ? TimeSpan.Zero
                : _open.Values.Select(TimeLeft).DefaultIfEmpty(TimeSpan.MaxValue).Min();
        }
    }

    /// <summary>For a test that skips time.</summary>
    public void ShortenTimeouts(TimeSpan by)
    {
        lock (_gate)
        {
            foreach (OpenTransaction open in _open.Values.ToArray())
            {
                TimeSpan left = TimeLeft(open);
                _resources.Deadlines.Remove(open);
                Arm(open, left > by ? left - by : TimeSpan.Zero);
            }
        }
    }

    private TimeSpan TimeLeft(OpenTransaction open) => -_resources.Deadlines.Since(open.Due);

    private void Arm(OpenTransaction open, TimeSpan after)
    {
        _open[open.Id] = open;
        _resources.Deadlines.Add(open, _resources.Deadlines.After(after));
    }

    private void TimeOut(OpenTransaction open)
    {
        lock (_gate)
        {
            if (_open.GetValueOrDefault(open.Id) != open)
                return;
            if (_underway.Contains(open.Id) || !_partition.IsAttached || Current(open.Id)?.Prior is not null)
            {
                Arm(open, LookAgain);
                return;
            }

            _open.Remove(open.Id);
            if (Current(open.Id) is { } state && TransactionRules.TimeOut(state, Now) is { } next)
            {
                string escapedId = AuditLog.Escape(open.Id);
                CoordinationLog.TransactionTimedOut(_resources.Logger, escapedId, state.Timeout);
                Write(new TransactionRecord(open.Id, next), _ => { });
            }
        }
    }
}
