using Microsoft.AspNetCore.Http;

namespace Broker.Server.Http;

/// <summary>
/// <c>/health/quorum</c>: whether a majority of the metadata voters confirms a leader. It is separate from readiness,
/// because partitions keep serving without the metadata quorum.
/// </summary>
internal static class QuorumProbe
{
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(2);

    public static async Task RespondAsync(BrokerNode node, HttpContext context)
    {
        bool hasQuorum = node.Cluster is { } view && await view.BarrierAsync(BarrierTimeout, context.RequestAborted);
        IResult result = hasQuorum
            ? Results.Text("metadata quorum available\n")
            : Results.Text(
                "metadata quorum lost: this broker cannot reach a leader with a majority of the voters\n",
                statusCode: StatusCodes.Status503ServiceUnavailable);
        await result.ExecuteAsync(context);
    }
}
