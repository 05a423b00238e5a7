using Broker.Cli.Commands.Setup;
using Broker.Client;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;
using Xunit;

namespace Broker.Cli.Tests.Setup;

/// <summary>Plans, applies and exports in this process. A password is "secret-" and its variable's name.</summary>
internal static class SetupRuns
{
    public static readonly PlanOptions Defaults = new() { Variables = name => $"secret-{name}" };
    public static readonly PlanOptions Accepting = Defaults with { Consent = LossConsent.All };
    public static readonly PlanOptions Pruning = Accepting with { Prune = true };

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public static Task<SetupPlan> PlanAsync(this BrokerClient client, string text, PlanOptions? options = null) =>
        SetupPlan.CreateAsync(client, SetupFile.Parse("f.yaml", text), options ?? Defaults, Token);

    /// <summary>Also checks that no drift remains, and returns the printed plan.</summary>
    public static async Task<string> ApplyAsync(this BrokerClient client, string text, PlanOptions? options = null)
    {
        SetupPlan plan = await client.PlanAsync(text, options);
        Assert.True(await plan.ApplyAsync(), string.Join('\n', PlanOutput.Failures(plan)));
        SetupPlan again = await client.PlanAsync(text, (options ?? Defaults) with { Rotate = [] });
        Assert.True(again.Changes is [], again.Text());
        Assert.DoesNotContain("secret-", plan.Text() + PlanOutput.ToJson(plan));
        return plan.Text();
    }

    /// <summary>Also checks that nothing was changed.</summary>
    public static async Task<string> RefusalAsync(this BrokerClient client, string text, PlanOptions? options = null)
    {
        string before = await client.ExportAsync(options?.Scope);
        var refusal = await Assert.ThrowsAsync<UsageException>(() => client.ApplyAsync(text, options));
        Assert.Equal(before, await client.ExportAsync(options?.Scope));
        return refusal.Message;
    }

    public static async Task<string> ExportAsync(this BrokerClient client, SetupScope? scope = null) =>
        YamlOutput.Of((await SetupExport.ReadAsync(client, scope ?? SetupScope.Everything, Token)).ToDocument());

    public static async Task<string> TopicsAsync(this BrokerClient client) => string.Join(
        ' ', (await client.Admin.ListTopicsAsync(Token)).Where(each => !each.IsInternal).Select(each => each.Name));

    public static string Text(this SetupPlan plan) => string.Join('\n', PlanOutput.Lines(plan));
}
