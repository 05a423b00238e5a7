using System.Runtime.CompilerServices;
using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;

namespace Broker.Client.Administration;

/// <summary>Requests the steps of a trace one after another.</summary>
internal static class MessageTrace
{
    private const string Failed = "the message can't be traced";

    /// <param name="connect">The trace disposes the result.</param>
    public static async IAsyncEnumerable<TracePage> RunAsync(
        Func<SeparateConnections> connect, TraceRequest request, [EnumeratorCancellation] CancellationToken token)
    {
        SeparateConnections connections = connect();
        await using (connections.ConfigureAwait(false))
        {
            do
            {
                TracePage page = await StepAsync(connections, request, token).ConfigureAwait(false);
                yield return page;
                request = request with { Cursor = page.Next };
            }
            while (request.Cursor is not null);
        }
    }

    private static async Task<TracePage> StepAsync(
        SeparateConnections connections, TraceRequest request, CancellationToken token)
    {
        while (true)
        {
            try
            {
                return await connections.RunAsync(TraceOperations.Trace, request, Failed, token).ConfigureAwait(false);
            }
            catch (RequestException e) when (e.Code == ErrorCode.ThrottlingQuotaExceeded)
            {
                // The quota's pause is longer than the operation timeout.
            }
        }
    }
}
