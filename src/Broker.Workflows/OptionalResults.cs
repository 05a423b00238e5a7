using Broker.Client;
using Broker.Protocol;

namespace Broker.Workflows;

internal static class OptionalResults
{
    /// <summary>For a request without which a command can continue. Null if it fails with one of the errors.</summary>
    public static async Task<T?> OrNullAsync<T>(this Task<T> request, params ErrorCode[] errors)
    {
        try
        {
            return await request;
        }
        catch (RequestException e) when (errors.Contains(e.Code))
        {
            return default;
        }
    }
}
