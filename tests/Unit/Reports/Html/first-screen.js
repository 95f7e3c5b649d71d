// Opens pages in Chromium at a laptop's size, and prints what their first screens show as JSON.
// Arguments: the browser, the pages.
const {chromium} = require('playwright-core');
const {pathToFileURL} = require('url');
const [program, ...files] = process.argv.slice(1);

function look() {
  const isSeen = element => element.checkVisibility({visibilityProperty: true})
    && element.getBoundingClientRect().bottom <= innerHeight;
  const size = element => parseFloat(getComputedStyle(element).fontSize);
  const texts = [...document.querySelectorAll('main *')]
    .filter(element => element.children.length === 0 && element.textContent && isSeen(element));
  const largest = Math.max(...texts.map(size));
  const lines = text => Math.round(text.offsetHeight / parseFloat(getComputedStyle(text).lineHeight));
  const chart = document.querySelector('figure');
  return {
    largest: texts.filter(element => size(element) === largest).map(element => element.textContent).join('|'),
    largestLines: lines(texts.find(element => size(element) === largest)),
    tiles: [...document.querySelectorAll('.card span')].filter(isSeen).map(element => element.textContent),
    smallLines: Math.max(...[...document.querySelectorAll('.card')].map(card => [...card.querySelectorAll('span, i')]
      .reduce((sum, text) => sum + lines(text), 0))),
    chart: chart.id,
    isPlotSeen: isSeen(chart.querySelector('.plot')),
    labels: [...document.querySelectorAll('svg text, .key')].map(element => element.textContent),
    chartTexts: texts.filter(element => chart.contains(element)).map(element => element.textContent),
  };
}

(async () => {
  const browser = await chromium.launch({executablePath: program, args: ['--no-sandbox']});
  const page = await browser.newPage({viewport: {width: 1366, height: 768}});
  const screens = [];
  for (const file of files) {
    await page.goto(pathToFileURL(file).href);
    screens.push(await page.evaluate(look));
  }
  await browser.close();
  console.log(JSON.stringify(screens));
})();
