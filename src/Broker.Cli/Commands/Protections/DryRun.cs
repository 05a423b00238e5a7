using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Protections;

/// <summary>Shows the broker's review of a command's change.</summary>
internal static class DryRun
{
    /// <summary>Part of the error of a 1.3.0 broker, whose code alone does not differ from that of a mistake.</summary>
    private const string UnknownKind = "and create a vhost, team or acl.";

    private static readonly TimeSpan OptionalTimeout = TimeSpan.FromSeconds(15);

    public static Option<bool> Option() => new("--dry-run")
    {
        Description = "Change nothing, and show what it would discard; exit with 1 if a protection refuses it",
    };

    /// <returns>The exit code.</returns>
    public static async Task<int> PrintAsync(
        BrokerClient client, ProposedChange change, OutputFormat format, CancellationToken token)
    {
        ChangeReview review = await ReviewAsync(client, change, token);
        string[] discards = [.. review.Discards.Select(each => each.Description)];
        if (format == OutputFormat.Json)
        {
            Json.Print(new JsonObject
            {
                ["discards"] = discards.ToJson(),
                ["warnings"] = review.Warnings.ToJson(),
                ["inUse"] = review.InUse,
                ["owner"] = review.Owner,
                ["refusal"] = review.Refusal,
            });
        }
        else
        {
            string?[] warnings =
                [.. review.Warnings, review.InUse, review.Owner is null ? null : $"it belongs to {review.Owner}"];
            foreach (string line in discards.Select(loss => $"DISCARDS DATA: {loss}").DefaultIfEmpty("discards no data")
                .Concat(warnings.OfType<string>().Select(warning => $"warning: {warning}")))
            {
                Console.WriteLine(line);
            }

            Console.WriteLine(review.Refusal is null ? "Nothing was changed." : $"refused: {review.Refusal}");
        }

        return review.Refusal is null ? 0 : 1;
    }

    /// <summary>Prints the warnings about new ACLs, virtual hosts or teams. It never fails.</summary>
    public static async Task WarnAsync(BrokerClient client, ProposedChange[] created, CancellationToken token)
    {
        foreach (string warning in (await TryReviewAsync(client, created, token)).SelectMany(each => each.Warnings)
            .Distinct())
        {
            await Console.Error.WriteLineAsync($"broker: warning: {warning}");
        }
    }

    /// <summary>Empty if the cluster is older or unavailable, or the caller lacks the permission.</summary>
    public static async Task<IReadOnlyList<ChangeReview>> TryReviewAsync(
        BrokerClient client, ProposedChange[] changes, CancellationToken token)
    {
        try
        {
            return await client.Protections.ReviewAsync(changes, token).WaitAsync(OptionalTimeout, token);
        }
        catch (Exception e) when (e is RequestException or IOException or TimeoutException)
        {
            return [];
        }
    }

    private static async Task<ChangeReview> ReviewAsync(
        BrokerClient client, ProposedChange change, CancellationToken token)
    {
        try
        {
            return (await client.Protections.ReviewAsync([change], token))[0];
        }
        catch (RequestException e) when (e.Code == ErrorCode.InvalidRequest
            && e.Message.Contains(UnknownKind, StringComparison.Ordinal))
        {
            throw new RequestException(
                ErrorCode.UnsupportedVersion, "the dry run failed",
                $"the brokers are too old to review a change of the kind '{change.Kind}'; upgrade them");
        }
    }
}
