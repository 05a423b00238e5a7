using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Transactions.Verifying;

/// <summary>
/// The pending requests to add partitions to transactions, in arrival order. A retry shares the pending request, so a
/// producer epoch has at most one per partition. Not thread-safe.
/// </summary>
internal sealed class Admissions
{
    private readonly SortedDictionary<string, List<Admission>> _waiting = new(StringComparer.Ordinal);

    public Task<VerificationReply> Ask(string id, ProducerId producer, short epoch, TopicPartition partition)
    {
        if (!_waiting.TryGetValue(id, out List<Admission>? waiting))
            _waiting.Add(id, waiting = []);
        Admission? admission = waiting.Find(
            each => each.Producer == producer && each.Epoch == epoch && each.Partition == partition);
        if (admission is null)
            waiting.Add(admission = new Admission(producer, epoch, partition));
        return admission.Answered;
    }

    /// <summary>Removes and returns the requests for an id. The caller must complete them.</summary>
    public IReadOnlyList<Admission> Take(string id) =>
        _waiting.Remove(id, out List<Admission>? waiting) ? waiting : [];

    public void Refuse(ErrorCode error)
    {
        foreach (Admission admission in _waiting.Values.SelectMany(waiting => waiting))
            admission.Answer(VerificationReply.Refuse(error));
        _waiting.Clear();
    }
}
