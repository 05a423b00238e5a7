using System.Runtime.CompilerServices;
using Broker.Client.Administration;
using Broker.Protocol;

namespace Broker.Client.EntityFrameworkCore.Relay;

/// <summary>
/// Chooses the transactional id that all relays of a database share: <c>outbox-ID</c>, after a team's prefix if the
/// ACLs require one. An id that the cluster already knows is preferred, so that a change of ACLs or topics cannot give
/// two relays different ids, with which neither would fence the other. One caller at a time.
/// </summary>
internal sealed class RelayId(BrokerClient client, string? configured)
{
    private const int MaxPrefixes = 100;

    private (Guid Outbox, string Id)? _chosen;

    /// <exception cref="RequestException">The ACLs allow no id, or the cluster is unavailable.</exception>
    public async Task<string> GetAsync(Guid outbox, CancellationToken token)
    {
        if (_chosen?.Outbox != outbox)
            _chosen = (outbox, await ChooseAsync($"outbox-{outbox:N}", token).ConfigureAwait(false));
        return _chosen.Value.Id;
    }

    /// <summary>Makes the next call choose again, because the ACLs have changed.</summary>
    public void Forget() => _chosen = null;

    /// <summary>The beginnings of a name that end with a separator, and the whole name with a period.</summary>
    private static IEnumerable<string> PrefixesOf(string name) => Enumerable.Range(1, name.Length)
        .Where(length => name[length - 1] is '.' or '-' or '_').Select(length => name[..length]).Append($"{name}.");

    private async Task<string> ChooseAsync(string plain, CancellationToken token)
    {
        await foreach (string id in CandidatesAsync(plain, token).ConfigureAwait(false))
        {
            if (await client.MayWriteTransactionalIdAsync(id, token).ConfigureAwait(false))
                return id;
        }

        throw new RequestException(
            ErrorCode.TransactionalIdAuthorizationFailed,
            $"the outbox's relay may not use the transactional id '{configured ?? plain}'",
            configured is not null
                ? "grant Write on that id, or change Outbox:TransactionalId"
                : "grant Write on the transactional ids with the prefix 'outbox-' or with the prefix of the "
                    + "application's topics, or set Outbox:TransactionalId to an id that it may use");
    }

    private async IAsyncEnumerable<string> CandidatesAsync(
        string plain, [EnumeratorCancellation] CancellationToken token)
    {
        // The usual case needs only one coordinator, whereas the list needs every broker.
        if (configured is not null || await IsKnownAsync(plain, token).ConfigureAwait(false))
            yield return configured ?? plain;
        if (configured is not null)
            yield break;

        foreach (var known in await client.Transactions.ListAsync(token).ConfigureAwait(false))
        {
            if (known.Id.EndsWith(plain, StringComparison.Ordinal))
                yield return known.Id;
        }

        yield return plain;

        // A user may not list its own ACLs, but a team's prefix is that of its topics, and often its user name.
        var topics = await client.Admin.ListTopicsAsync(token).ConfigureAwait(false);
        IEnumerable<string> prefixes = topics.Select(topic => topic.Name).Append(client.Options.Sasl?.Username)
            .OfType<string>().SelectMany(PrefixesOf).Distinct().OrderBy(prefix => prefix.Length);
        foreach (string prefix in prefixes.Take(MaxPrefixes))
            yield return prefix + plain;
    }

    private async Task<bool> IsKnownAsync(string id, CancellationToken token)
    {
        try
        {
            await client.Transactions.DescribeAsync(id, token).ConfigureAwait(false);
            return true;
        }
        catch (RequestException e) when (
            e.Code is ErrorCode.TransactionalIdNotFound or ErrorCode.TransactionalIdAuthorizationFailed)
        {
            return false;
        }
    }
}
