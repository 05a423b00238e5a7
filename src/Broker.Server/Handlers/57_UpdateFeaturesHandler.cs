using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.UpdateFeaturesRequest, Broker.Protocol.Messages.UpdateFeaturesResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// UpdateFeatures, versions 0 to 2, on any broker. Only <see cref="BrokerFeature"/> can be updated. Its level never
/// goes down, even if the request allows a downgrade. A request for the current level succeeds.
/// </summary>
internal sealed class UpdateFeaturesHandler(ClusterService admin)
    : MessageHandler<UpdateFeaturesRequest, UpdateFeaturesResponse>(ApiKey.UpdateFeatures)
{
    private const short FirstWithoutResults = 2;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (UpdateFeaturesRequest request, UpdateFeaturesResponse response) = (exchange.Request, exchange.Response);
        if (admin.AlterDenial(context.Call) is { } denial)
        {
            (response.ErrorCode, response.ErrorMessage) = denial;
            return true;
        }

        bool allOrNothing = context.Version >= FirstWithoutResults;
        HashSet<string> twice = DuplicateNames.In(request.FeatureUpdates.Select(update => update.Feature));
        bool raises = !allOrNothing || request.FeatureUpdates.All(update => Objection(update, twice) is null);
        foreach (UpdateFeaturesRequest.FeatureUpdateKey update in request.FeatureUpdates)
        {
            (ErrorCode code, string? message) = Objection(update, twice)
                ?? (raises ? await RaiseAsync(update, request, context) : (ErrorCode.None, null));
            if (allOrNothing && code != ErrorCode.None)
                (response.ErrorCode, response.ErrorMessage) = (code, message);

            UpdateFeaturesResponse.UpdatableFeatureResult result = response.Results.Add();
            (result.Feature, result.ErrorCode, result.ErrorMessage) = (update.Feature, code, message);
        }

        return true;
    }

    private Task<ChangeResult> RaiseAsync(
        UpdateFeaturesRequest.FeatureUpdateKey update, UpdateFeaturesRequest request, in RequestContext context) =>
        admin.RaiseLevelAsync(context.CallWithin(request.TimeoutMs), update.MaxVersionLevel, request.ValidateOnly);

    private static ChangeResult? Objection(UpdateFeaturesRequest.FeatureUpdateKey update, HashSet<string> twice) =>
        update.Feature != BrokerFeature.Name
            ? (ErrorCode.InvalidUpdateVersion,
                $"'{update.Feature}' cannot be updated directly; update {BrokerFeature.Name}, which determines the "
                + "other features.")
            : twice.Contains(update.Feature)
                ? (ErrorCode.InvalidRequest, $"{update.Feature} is named twice in the request.")
                : null;
}
