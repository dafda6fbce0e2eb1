using System.Net;
using Microsoft.AspNetCore.Components;
using MudBlazor;

namespace Toystore.Server.Console;

/// <summary>The dialog that asks before a destructive action.</summary>
internal static class Confirmations
{
    // The second click of a double click lands on the backdrop, and must not dismiss the dialog.
    private static readonly DialogOptions Options = new() { CloseOnEscapeKey = true, BackdropClick = false };

    /// <summary>Returns true if the visitor confirms. The subject, such as a key or a command, is shown as plain text.</summary>
    public static async Task<bool> ConfirmAsync(this IDialogService dialogs, string question, string subject, string effect, string action)
    {
        var message = $"<p class=\"mono exact subject\">{WebUtility.HtmlEncode(subject)}</p><p>{WebUtility.HtmlEncode(effect)}</p>";
        return await dialogs.ShowMessageBoxAsync(question, new MarkupString(message), action, cancelText: "Cancel", options: Options) == true;
    }
}
