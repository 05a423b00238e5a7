using Broker.Model.Acls;
using Broker.Protocol.Admin.Lag;
using Broker.Server.Controller;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Reports the lag of groups and queues, whichever brokers measure it. Thread-safe.</summary>
internal sealed class LagAdmin(IClusterView cluster, ActivityReports reports, Authorizer authorizer)
{
    public async Task<LagList> ListAsync(CallContext call, ListLagsRequest request)
    {
        if (request.Group is { } only)
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Group(only)));

        LagSurvey survey = await LagSurvey.TakeAsync(cluster, reports, call.Cancellation);
        return new(
            [
                .. survey.ByGroup(topic => authorizer.CanSeeTopic(call, topic)).Values
                    .Where(each => (request.Group ?? each.Group) == each.Group
                        && authorizer.Allows(call, AclOperation.Describe, Resource.Group(each.Group)))
                    .OrderBy(each => each.Group, StringComparer.Ordinal),
            ],
            [.. survey.Unavailable.Select(id => id.Value)]);
    }
}
