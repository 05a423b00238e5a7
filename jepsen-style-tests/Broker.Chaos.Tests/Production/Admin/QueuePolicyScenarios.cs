using Broker.Chaos.Harness.Production;
using Broker.Protocol.Admin;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Chaos.Tests.Production.Admin.QueueScenarios;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

/// <summary>The broker applies these policies in the background, where it has no caller.</summary>
internal static class QueuePolicyScenarios
{
    public static async Task QueuePoliciesAsync(AdminScenario run)
    {
        string name = run.Name;
        Grant[] toConfigure = [Group(name, AlterConfigs), Topic(name, AlterConfigs)];
        await run.CliAsync($"queue create {name} -p {Partitions} --max-length {Records / Partitions}", ToCreate(name));
        await run.FillAsync();
        await ExpectBacklogAsync(run, Records);
        Assert.Contains("POLICY_VIOLATION", (await Assert.ThrowsAsync<HttpRequestException>(run.FillAsync)).Message);

        await run.HttpAsync($"PATCH queues/{name}", new { maxLength = 1, overflow = "drop-oldest" }, toConfigure);
        await ExpectBacklogAsync(run, Partitions);
        await run.CliAsync($"queue configure {name} --ttl 1ms", Group(name, AlterConfigs));
        await ExpectDeadLettersAsync(run);

        QueuePolicies expiry = new() { UnusedExpiryMs = 1000 };
        Grant[] toExpire = [Topic(name, AlterConfigs), .. ToDelete(name)];
        await run.RunAsync(QueueOperations.Configure, new(name, expiry.ToConfigs()), toExpire);
        await ExpectDeletedAsync(run);
    }
}
