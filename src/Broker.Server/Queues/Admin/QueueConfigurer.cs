using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;

namespace Broker.Server.Queues.Admin;

/// <summary>Changes the configs of a queue's group and topic in one call. Thread-safe.</summary>
internal sealed class QueueConfigurer(QueueNames names, ConfigAlteration configs, Authorizer authorizer)
{
    public async Task<ConfigureQueueResponse> ConfigureAsync(CallContext call, ConfigureQueueRequest request)
    {
        string name = request.Name;
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.AlterConfigs, Resource.Group(name)));
        QueueImage queue = await names.FindGroupAsync(call, name, "set its rules with a policy");
        bool rejects = !request.ResetsOverflow;
        ConfigResource[] resources =
        [
            .. from each in request.Configs.OrderBy(config => config.Key, StringComparer.Ordinal)
               let value = each.Value ?? (rejects && each.Key == QueueConfigs.Overflow ? QueuePolicies.Reject : null)
               group new ConfigChange(each.Key, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value)
                   by QueuePolicies.IsTopicConfig(each.Key) ? ConfigResource.Topic : ConfigResource.Group into changes
               select new ConfigResource(changes.Key, name, ReplacesAll: false, [.. changes]),
        ];

        // Both resources are validated first, so that a refusal changes nothing.
        await AlterAsync(validateOnly: true);
        if (Array.Find(resources, each => each.Type == ConfigResource.Topic) is { } topic && !queue.Kind.OwnsTopic)
        {
            throw new AdminException(
                ErrorCode.InvalidConfig, $"Only a queue has '{topic.Changes[0].Name}', and '{name}' is not a queue.");
        }

        await AlterAsync(validateOnly: false);
        return new();

        async Task AlterAsync(bool validateOnly)
        {
            foreach (ChangeResult result in await configs.AlterAsync(call, resources, validateOnly))
                AdminException.ThrowIfFailed(result);
        }
    }
}
