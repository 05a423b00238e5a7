using Broker.Protocol.Admin.Exchanges;

namespace Broker.HttpApi.Management;

internal static class PolicyRoutes
{
    public static readonly ManagementRoute[] All =
        [.. For("policies", isOperator: false), .. For("operator-policies", isOperator: true)];

    public static PolicyDefinition[] Of(TopologyDefinitions all, bool isOperator) =>
        [.. all.Policies.Where(each => each.IsOperator == isOperator)];

    private static ManagementRoute[] For(string path, bool isOperator) =>
    [
        new("GET", $"{path} {path}/:vhost", async call => await ResultList.WriteAsync(
            call, Of(await call.ListAsync(DefinitionKinds.Policies), isOperator), RabbitJson.Of)),
        new("GET", $"{path}/:vhost/:name", async call => await call.RespondAsync(
            Of(await call.ListAsync(DefinitionKinds.Policies, call.Name), isOperator)
                .Select(RabbitJson.Of).FirstOrDefault())),
        new("PUT", $"{path}/:vhost/:name", async call => call.End(isCreated: !await ChangeAsync(
            call, new([RabbitJson.ToPolicy(await call.ReadAsync(), call.Host!, call.Name, isOperator)], [])))),
        new("DELETE", $"{path}/:vhost/:name", async call =>
            call.EndDeletion(await ChangeAsync(call, new([], [new(call.Name, call.Host!, isOperator)])))),
    ];

    /// <returns>Whether the policy existed.</returns>
    private static async Task<bool> ChangeAsync(ManagementCall call, ChangePoliciesRequest change) =>
        (await call.Api.RunAsync(ExchangeOperations.ChangePolicies, change)).Effects[0].Existed;
}
