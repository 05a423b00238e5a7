using Broker.Protocol;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Access;
using Request = Broker.Protocol.Messages.DescribeUserScramCredentialsRequest;
using Response = Broker.Protocol.Messages.DescribeUserScramCredentialsResponse;

namespace Broker.Server.Handlers.Authentication;

/// <summary>DescribeUserScramCredentials, version 0.</summary>
internal sealed class DescribeUserScramCredentialsHandler(UserService users)
    : MessageHandler<Request, Response>(ApiKey.DescribeUserScramCredentials)
{
    protected override async ValueTask<bool> AnswerAsync(Exchange<Request, Response> exchange, RequestContext context)
    {
        Response response = exchange.Response;
        ((response.ErrorCode, response.ErrorMessage), var stored) = await users.ListAsync(context.Call);
        if (stored is null)
        {
            foreach (var user in exchange.Request.Users ?? [])
            {
                response.Results.Add(
                    new() { User = user.Name, ErrorCode = response.ErrorCode, ErrorMessage = response.ErrorMessage });
            }

            return true;
        }

        IEnumerable<string> names = exchange.Request.Users is { Count: > 0 } requested
            ? requested.Select(user => user.Name)
            : stored.Select(user => user.Key);
        foreach ((string name, int count) in names.CountBy(name => name))
        {
            Response.UserResult result = response.Results.Add();
            result.User = name;
            if (count > 1)
                (result.ErrorCode, result.ErrorMessage) = (ErrorCode.DuplicateResource, "The user is named twice.");
            else if (!stored.Contains(name))
                (result.ErrorCode, result.ErrorMessage) = (ErrorCode.ResourceNotFound, "The user has no credentials.");
            foreach ((int mechanism, int iterations) in count == 1 ? stored[name] : [])
                result.CredentialInfos.Add(new() { Mechanism = (sbyte)mechanism, Iterations = iterations });
        }

        return true;
    }
}
