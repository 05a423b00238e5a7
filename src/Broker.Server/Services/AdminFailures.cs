namespace Broker.Server.Services;

internal static class AdminFailures
{
    /// <summary>For a step whose failure does not end its caller. Null if it succeeds.</summary>
    public static async Task<AdminException?> FailureAsync(this Task step)
    {
        try
        {
            await step;
            return null;
        }
        catch (AdminException failure)
        {
            return failure;
        }
    }
}
