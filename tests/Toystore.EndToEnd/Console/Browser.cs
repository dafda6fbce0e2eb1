using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>A real browser without a window, that somebody sits at who is patient.</summary>
internal sealed class Browser : IAsyncDisposable
{
    /// <summary>
    /// How long to wait for something on a page. Pages show what has happened within seconds; a busy machine takes longer.
    /// </summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    // Where pictures of all pages go, to be looked at; nowhere unless it is set.
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("TOYSTORE_SCREENSHOTS");

    private readonly IPlaywright _playwright;
    private readonly IBrowser _browser;

    private Browser(IPlaywright playwright, IBrowser browser)
    {
        _playwright = playwright;
        _browser = browser;
    }

    public static async Task<Browser> StartAsync()
    {
        var program = Machine.RequireProgram("chromium", "chromium-browser", "google-chrome");
        var playwright = await Playwright.CreateAsync();
        return new Browser(
            playwright,
            await playwright.Chromium.LaunchAsync(
                new BrowserTypeLaunchOptions { ExecutablePath = program, Args = ["--disable-gpu", "--disable-background-networking"] }
            )
        );
    }

    /// <summary>A page of a node's console. Whatever the browser complains of fails the test with <see cref="Visit.Complaints"/>.</summary>
    public Task<Visit> OpenAsync(RealNode node, string path, bool isDark = false) => OpenAsync(node.Http, path, isDark, token: node.Token);

    /// <summary>A page of the console at an address.</summary>
    public async Task<Visit> OpenAsync(Uri node, string path, bool isDark = false, int width = 1280, string? token = null)
    {
        var profile = await _browser.NewContextAsync(
            new BrowserNewContextOptions
            {
                BaseURL = new Uri(node, "/console/").ToString(),
                ColorScheme = isDark ? ColorScheme.Dark : ColorScheme.Light,
                ViewportSize = new ViewportSize { Width = width, Height = 800 },
                ReducedMotion = ReducedMotion.Reduce,
                HttpCredentials = token is not null ? new HttpCredentials { Username = "anybody", Password = token } : null,
            }
        );
        profile.SetDefaultTimeout((float)Limit.TotalMilliseconds);
        var visit = new Visit(await profile.NewPageAsync());
        await visit.GoToAsync(path);
        return visit;
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
    }

    /// <summary>Somebody looks at a page.</summary>
    internal sealed class Visit
    {
        private readonly List<string> _complaints = [];

        public Visit(IPage page)
        {
            Page = page;
            page.PageError += (_, error) => _complaints.Add($"{page.Url}: {error}");
            page.RequestFailed += (_, request) => _complaints.Add($"{request.Url}: {request.Failure}");
            page.Request += (_, request) => Foreign(request.Url);
        }

        public IPage Page { get; }

        /// <summary>What went wrong in the browser: errors of scripts, requests that failed, requests to other hosts.</summary>
        public IReadOnlyList<string> Complaints => _complaints;

        public async Task GoToAsync(string path)
        {
            await Page.GotoAsync(path);
            await SeesAsync(Page.Locator("h1"));
        }

        /// <summary>Opens a page in another tab, which shares the cookies.</summary>
        public async Task<Visit> OpenTabAsync(string path)
        {
            var tab = new Visit(await Page.Context.NewPageAsync());
            await tab.GoToAsync(path);
            return tab;
        }

        /// <summary>Fills in the login form, and sends it.</summary>
        public async Task LogInAsync(string name, string secret)
        {
            await Page.GetByLabel("User").FillAsync(name);
            await Page.GetByLabel("Secret").FillAsync(secret);
            await Button("Log in").ClickAsync();
        }

        /// <summary>Waits until something is to be seen.</summary>
        public Task SeesAsync(ILocator what)
        {
            Assert.Same(Page, what.Page);
            return Assertions.Expect(what.First).ToBeVisibleAsync(new() { Timeout = (float)Limit.TotalMilliseconds });
        }

        /// <summary>Waits until this text is to be seen.</summary>
        public Task SeesAsync(string text) => SeesAsync(Page.GetByText(text).Filter(new() { Visible = true }));

        /// <summary>Waits until this text is not to be seen any more.</summary>
        public Task SeesNoMoreAsync(string text) =>
            Assertions.Expect(Page.GetByText(text)).ToHaveCountAsync(0, new() { Timeout = (float)Limit.TotalMilliseconds });

        public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        /// <summary>Presses a button with the keyboard. A click can miss one that moves because the page above it changes.</summary>
        public async Task PressAsync(string button)
        {
            await Assertions.Expect(Button(button)).ToBeEnabledAsync(new() { Timeout = (float)Limit.TotalMilliseconds });
            await Button(button).PressAsync("Enter");
        }

        /// <summary>Enters a line on the command line, and waits for a reply that contains a text, if one is given.</summary>
        public async Task RunAsync(string line, string? reply = null)
        {
            await Assertions.Expect(Button("Run")).ToBeEnabledAsync(new() { Timeout = (float)Limit.TotalMilliseconds });
            var entries = Page.Locator(".entry");
            var next = entries.Nth(await entries.CountAsync());
            var input = Page.GetByLabel("Command", new() { Exact = true });
            await input.FillAsync(line);
            await input.PressAsync("Enter");
            if (reply is not null)
            {
                await SeesAsync(next.Locator("pre").GetByText(reply));
            }
        }

        /// <summary>Checks the page at the width of a telephone: no table is cut off, and no name or rule is squeezed.</summary>
        public async Task FitsATelephoneAsync(string picture)
        {
            var size = Page.ViewportSize!;
            await Page.SetViewportSizeAsync(390, size.Height);
            await Page.WaitForFunctionAsync( // the menu takes a moment to slide out of the way
                """
                () => ![...document.querySelectorAll('.scroll')].some(box => box.scrollWidth > box.clientWidth)
                  && ![...document.querySelectorAll('td.mono:not(.name)')].some(cell => cell.clientWidth < 130)
                """
            );
            await TakePictureAsync(picture + "-390");
            await Page.SetViewportSizeAsync(size.Width, size.Height);
        }

        public async Task TakePictureAsync(string name)
        {
            if (Pictures is not null)
            {
                await Page.ScreenshotAsync(
                    new PageScreenshotOptions { Path = Path.Combine(Pictures, name + ".png"), Animations = ScreenshotAnimations.Disabled }
                );
            }
        }

        private void Foreign(string url)
        {
            if (new Uri(url) is { Scheme: "http" or "https" or "ws", IsLoopback: false })
            {
                _complaints.Add($"{url} is on another host");
            }
        }
    }
}
