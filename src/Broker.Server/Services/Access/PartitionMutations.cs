using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services.Access;

/// <summary>
/// Applies the caller's controller_mutation_rate (KIP-599) to the topics of one request. A topic of any size passes
/// while the caller is not in debt, and only the changes that were made are charged.
/// </summary>
internal sealed class PartitionMutations(QuotaLimiter quotas, CallContext call, bool validateOnly)
{
    private const string Key = ClientQuota.ControllerMutationRate;

    private readonly List<int> _admitted = [];
    private double _credit =
        call.RefusesOverQuota && !validateOnly ? quotas.CreditOf(call, Key) : double.PositiveInfinity;

    /// <summary>Call it last, for each topic that is otherwise valid. Null if the topic may be submitted.</summary>
    public (ErrorCode Code, string? Message)? Admit(int partitions)
    {
        if (partitions > 0 && _credit < 0)
            return (ErrorCode.ThrottlingQuotaExceeded, $"The quota {Key} is used up; retry later.");

        _admitted.Add(Math.Max(partitions, 0));
        _credit -= _admitted[^1];
        return null;
    }

    /// <summary>A change that timed out counts too, because it may have been committed.</summary>
    public void Charge(IEnumerable<ChangeResult> results)
    {
        double changed = results.Select(each => each.Decision).OfType<TopicAnswer>().Zip(_admitted)
            .Where(each => each.First.Fault is ControllerFault.None or ControllerFault.TimedOut)
            .Sum(each => (double)each.Second);
        if (!validateOnly && changed > 0)
            quotas.Charge(call, Key, changed);
    }
}
