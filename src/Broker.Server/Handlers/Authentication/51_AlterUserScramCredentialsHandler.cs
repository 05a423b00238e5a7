using Broker.Protocol;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Access;
using Request = Broker.Protocol.Messages.AlterUserScramCredentialsRequest;
using Response = Broker.Protocol.Messages.AlterUserScramCredentialsResponse;

namespace Broker.Server.Handlers.Authentication;

/// <summary>AlterUserScramCredentials, version 0. Each user's changes are applied whole or not at all.</summary>
internal sealed class AlterUserScramCredentialsHandler(UserService users)
    : MessageHandler<Request, Response>(ApiKey.AlterUserScramCredentials)
{
    protected override bool KeepsFrame(in RequestContext context) => true;

    protected override async ValueTask<bool> AnswerAsync(Exchange<Request, Response> exchange, RequestContext context)
    {
        IEnumerable<CredentialSpec> specs = exchange.Request.Deletions
            .Select(each => new CredentialSpec(each.Name, each.Mechanism, 0, [], null))
            .Concat(exchange.Request.Upsertions.Select(each => new CredentialSpec(
                each.Name, each.Mechanism, each.Iterations, each.Salt.ToArray(), each.SaltedPassword.ToArray())));
        foreach (IGrouping<string, CredentialSpec> user in specs.GroupBy(spec => spec.User))
        {
            Response.UserResult result = exchange.Response.Results.Add();
            result.User = user.Key;
            (result.ErrorCode, result.ErrorMessage) = await users.AlterAsync(context.Call, [.. user]);
        }

        return true;
    }
}
