using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Transactions.Verifying;

/// <summary>
/// Who waits to be let into transactions, in the order in which they came. Who asks again while it waits gets the same
/// answer, so there are never more than partitions. No locks.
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

    /// <summary>All that wait for an id; whoever takes them answers them.</summary>
    public IReadOnlyList<Admission> Take(string id) =>
        _waiting.Remove(id, out List<Admission>? waiting) ? waiting : [];

    public void Refuse(ErrorCode error)
    {
        foreach (Admission admission in _waiting.Values.SelectMany(waiting => waiting))
            admission.Answer(VerificationReply.Refuse(error));
        _waiting.Clear();
    }
}
