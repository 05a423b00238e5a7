using Broker.Protocol.Admin.Health;
using Broker.Server.Services;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Pipeline;

/// <summary>Names the brokers that have not confirmed a change of rules, in a header that the console shows.</summary>
internal static class ConfirmationWarning
{
    /// <summary>Awaits a change of configs, policies or protections. The check never fails the request.</summary>
    public static async Task<T> ConfirmAsync<T>(this ApiCall call, Task<T> change)
    {
        T result = await change;
        if (await FindAsync(call) is { } warning)
            call.Http.Response.Headers.Append("X-Warning", warning);
        return result;
    }

    private static async Task<string?> FindAsync(ApiCall call)
    {
        try
        {
            return (await call.RunAsync(HealthOperations.ListUnconfirmedBrokers, new())).Warning;
        }
        catch (AdminException)
        {
            return "could not check whether every broker has the change; see the cluster's health";
        }
    }
}
