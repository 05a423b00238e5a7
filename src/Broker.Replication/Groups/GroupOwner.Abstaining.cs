using Broker.Storage;

namespace Broker.Replication;

// A replica that may have lost votes or acknowledged entries abstains. The core decides when that ends.
internal sealed partial class GroupOwner
{
    private bool _isDamaged;

    /// <summary>A read found corruption. From now on the replica does not vote, acknowledge or lead.</summary>
    public void Quarantine(LogDamage damage)
    {
        if (_stopped || _isDamaged)
            return;

        _isDamaged = true;
        _context.Log.Quarantined(Id, damage);
        _core.Quarantine();
        _context.Votes.FlushSoon();
        PublishStatus();
    }

    private void LogElectionByAll()
    {
        if (_core.IsRelaxed)
            _context.Log.ElectedByAll(Id, _core.CurrentTerm, Log.Log.LastIndex, Log.Log.NextOffset);
        else
            _context.Log.ElectedWithUncertainTails(Id, _core.CurrentTerm, Log.Log.NextOffset);
    }

    private void Readmitted()
    {
        _context.Log.Readmitted(Id);
        Log.Log.Healed();
        _context.Journal.RecordFilled(Id);
        _context.Journal.RecordTakenIn(Id);
        _context.Votes.FlushSoon();
        PublishStatus();
    }
}
