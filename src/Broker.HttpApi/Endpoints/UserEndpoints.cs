using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The users of SCRAM, PLAIN and Basic authentication.</summary>
internal static class UserEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder users = api.MapGroup("").WithTags("Users");
        users.MapGet("/users", ListAsync).WithName("listUsers").WithSummary("List users");
        users.MapPut("/users/{user}", SetAsync).Accepts<NewPassword>(JsonBody.MediaType)
            .WithName("setUser").WithSummary("Create a user or change its password");
        users.MapDelete("/users/{user}", DeleteAsync).WithName("deleteUser").WithSummary("Delete a user");
    }

    internal static async Task<Page<UserInfo>> ListAsync(ApiCall call, string? search, string? after, int? limit)
    {
        IEnumerable<UserInfo> users = (await call.Client.Users.ListAsync(call.Token))
            .Where(each => Paging.Matches(each.User, search))
            .GroupBy(each => each.User, each => each.Mechanism, (name, kinds) => new UserInfo(name, [.. kinds]));
        return Paging.Of(users, user => user.Name, after, limit);
    }

    internal static async Task<NoContent> SetAsync(ApiCall call, string user)
    {
        call.RequireCluster(AclOperation.Alter);
        string password = (await JsonBody.ReadAsync(call, ApiJson.Default.NewPassword)).Password;
        return password.Length > 0
            ? await call.ChangeAsync(call.Client.Users.SetPasswordAsync(user, password, token: call.Token))
            : throw ProblemException.Invalid("The password is empty.", "Send at least one character.");
    }

    internal static Task<NoContent> DeleteAsync(ApiCall call, string user)
    {
        call.RequireCluster(AclOperation.Alter);
        return call.ChangeAsync(call.Client.Users.DeleteAsync(user, call.Token));
    }
}

internal sealed record UserInfo(string Name, IReadOnlyList<string> Mechanisms);

internal sealed record NewPassword(string Password);
