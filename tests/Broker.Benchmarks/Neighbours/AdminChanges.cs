using System.Text.Json;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Benchmarks.Neighbours;

/// <summary>An administrator's changes. Each also undoes itself, so that it adds no neighbours.</summary>
internal static class AdminChanges
{
    private const string Name = "app-changed";
    private const string Principal = $"User:{Name}";

    public static IReadOnlyList<Operation> All { get; } =
    [
        Of("change-acl", 200, ChangeAclAsync),
        Of("change-config", 200, ChangeConfigAsync),
        Of("change-quota", 200, ChangeQuotaAsync),
        Of("change-user", 60, ChangeUserAsync),
        Of("change-binding", 200, ChangeBindingAsync),
        Of("change-policy", 200, ChangePolicyAsync),
        Of("change-team", 200, ChangeTeamAsync),
        Of("change-protection", 200, ChangeProtectionAsync),
        Of("delete-exchange", 200, DeleteExchangeAsync),
        Of("delete-topic", 40, DeleteTopicAsync),
        Of("delete-queue", 20, DeleteQueueAsync),
    ];

    private static Operation Of(string name, int maxCount, Func<BrokerClient, Task> run) =>
        new(name, maxCount, Operation.Repeat((bed, _) => run(bed.Admin)));

    // With the dry run from which the CLI and the HTTP API take their warnings.
    private static async Task ChangeAclAsync(BrokerClient admin)
    {
        AclBinding acl = new(Principal, AclOperation.Read, AclResourceType.Topic, $"{Name}.")
        {
            PatternType = AclPatternType.Prefixed,
        };
        await admin.Protections.ReviewAsync([new(ProposedChange.Create, ProposedChange.AclEntry, "", Acl: acl)]);
        await admin.Acls.CreateAsync([acl]);
        await admin.Acls.DeleteAsync([AclFilter.Of(acl)]);
    }

    private static async Task ChangeConfigAsync(BrokerClient admin)
    {
        foreach (string? value in (string?[])["2000000", null])
        {
            await admin.Configs.AlterAsync(
                ConfigResourceType.Topic, Testbed.Topic,
                new Dictionary<string, string?> { ["max.message.bytes"] = value });
        }
    }

    private static async Task ChangeQuotaAsync(BrokerClient admin)
    {
        foreach (double? rate in (double?[])[1e6, null])
        {
            await admin.Quotas.AlterAsync(
                new(Name), new Dictionary<string, double?> { [ClientQuota.ProducerByteRate] = rate });
        }
    }

    private static async Task ChangeUserAsync(BrokerClient admin)
    {
        await admin.Users.SetPasswordAsync(Name, BrokerProcess.Password);
        await admin.Users.DeleteAsync(Name);
    }

    private static async Task ChangeBindingAsync(BrokerClient admin)
    {
        BindingDefinition binding = new(Testbed.Exchange, Testbed.Topic, BindingDefinition.Topic, Name);
        await admin.Exchanges.BindAsync(binding);
        await admin.Exchanges.UnbindAsync(binding);
    }

    private static async Task ChangePolicyAsync(BrokerClient admin)
    {
        Dictionary<string, JsonElement> limit = new() { ["max-length"] = JsonSerializer.SerializeToElement(1000) };
        await admin.Exchanges.ChangePoliciesAsync(new([new(Name, $"^{Name}", limit)], []));
        await admin.Exchanges.ChangePoliciesAsync(new([], [new(Name)]));
    }

    private static async Task ChangeTeamAsync(BrokerClient admin)
    {
        await admin.Teams.SetAsync(new(Name) { MaxPartitions = 100 });
        await admin.Teams.RemoveAsync(Name);
    }

    private static async Task ChangeProtectionAsync(BrokerClient admin)
    {
        await admin.Protections.AddAsync(new(Testbed.Topic));
        await admin.Protections.RemoveAsync(new(Testbed.Topic));
    }

    private static async Task DeleteExchangeAsync(BrokerClient admin)
    {
        await admin.Exchanges.DeclareAsync(new(Name, "topic"));
        await admin.Exchanges.DeleteAsync(Name);
    }

    private static async Task DeleteTopicAsync(BrokerClient admin)
    {
        await admin.Admin.CreateTopicAsync(Name, new());
        await admin.Admin.DeleteTopicAsync(Name);
    }

    private static async Task DeleteQueueAsync(BrokerClient admin)
    {
        await admin.Queues.CreateAsync(Name);
        await admin.Queues.DeleteAsync(Name);
    }
}
