using Broker.Metadata;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Queues leadership reports until the controller commits them in one record. The queue is bounded by dropping reports,
/// which only delays them, because brokers repeat a report until the image agrees.
/// </summary>
internal sealed class ReportQueue
{
    private const int Bound = 100_000;

    private readonly Lock _gate = new();
    private List<LeadershipReport> _waiting = [];

    public bool HasAny
    {
        get
        {
            lock (_gate)
                return _waiting.Count > 0;
        }
    }

    public void Add(IReadOnlyCollection<LeadershipReport> reports)
    {
        lock (_gate)
        {
            if (_waiting.Count + reports.Count <= Bound)
                _waiting.AddRange(reports);
        }
    }

    public IReadOnlyList<LeadershipReport> TakeAll()
    {
        lock (_gate)
        {
            if (_waiting.Count == 0)
                return [];
            List<LeadershipReport> taken = _waiting;
            _waiting = [];
            return taken;
        }
    }
}
