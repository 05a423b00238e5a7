using System.CommandLine;
using System.Globalization;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Quotas;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker quota set</c> and <c>delete</c>. Both print the entity's quotas afterwards.</summary>
internal sealed class ChangeQuotasCommand : ResultCommand
{
    private readonly bool _sets;
    private readonly Argument<string[]> _quotas;
    private readonly Option<string> _user = new("--for-user") { Description = "A user name, or '*' for the default" };
    private readonly Option<string> _client =
        new("--for-client") { Description = "A client id, or '*' for the default" };
    private readonly Option<string> _ip = new("--for-ip") { Description = "An IP address, or '*' for the default" };

    public ChangeQuotasCommand(bool sets)
        : base(sets ? "set" : "delete", $"{(sets ? "Set" : "Delete")} quotas of a user, client id or IP address")
    {
        _sets = sets;
        Arguments.Add(_quotas = new(sets ? "quota=limit" : "quota")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = $"{ClientQuota.ProducerByteRate}, {ClientQuota.ConsumerByteRate}, "
                + $"{ClientQuota.RequestPercentage} or {ClientQuota.ControllerMutationRate}; "
                + $"for an address, {ClientQuota.ConnectionCreationRate}",
        });
        foreach (Option option in (Option[])[_user, _client, _ip])
            Options.Add(option);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var entity = new QuotaEntity(NameOf(_user), NameOf(_client), NameOf(_ip));
        if (entity == default)
            throw new UsageException("give --for-user, --for-client, both, or --for-ip");
        if (_sets && entity.User?.StartsWith("User:", StringComparison.Ordinal) == true)
            throw new UsageException("--for-user takes the name without 'User:'");

        Dictionary<string, double?> values = [];
        foreach (string text in parsed.GetRequiredValue(_quotas))
        {
            (string key, double? limit) = _sets ? Parse(text) : (text, null);
            if (!values.TryAdd(key, limit))
                throw new UsageException($"{key} is given twice");
        }

        if (await StopsAtAsync(
            $"{(_sets ? "set" : "delete")} {string.Join(", ", parsed.GetRequiredValue(_quotas))} for {entity}",
            check => check.ChangeQuotasAsync(entity, values)))
        {
            return null;
        }

        await client.Quotas.AlterAsync(entity, values, token);
        IReadOnlyList<ClientQuota> all = await client.Quotas.ListAsync(token);
        return ListQuotasCommand.ResultOf(all.Where(quota => quota.Entity == entity));

        string? NameOf(Option<string> option) =>
            parsed.GetValue(option) is var name && name == "*" ? QuotaEntity.Default : name;
    }

    private static (string, double?) Parse(string text) => text.Split('=') is [string key, string value]
        && double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out double limit)
            ? (key, limit)
            : throw new UsageException($"'{text}' is not QUOTA=NUMBER, such as producer_byte_rate=1048576");
}
